/* Places the arrows and labels of a picture whose steps have their points.
 *
 * A label begins in the cell that layout.c has kept for it: in its row, beside its lifeline. It moves to a place that
 * fewer arrows cross, but only if that place is free. So no two labels ever overlap. */
#include <stdlib.h>

#include "report/view/layout.h"

enum {
    CLEAR = 6, /* from an arrow to the point of a node that it passes */
    LOOP = 30, /* how far a message to its own sender swings out */
    SHIFT = 6, /* how far a label may move up or down */
};

static int curve_at(int from, int control, int to, int part, int parts) {
    int64_t a = parts - part, b = part;
    return (int)((a * a * from + 2 * a * b * control + b * b * to) / ((int64_t)parts * parts));
}

/* ---- arrows ---- */

/* The arrow's distance from the nearest step of a node between its ends. */
static int arrow_room(const struct layout *l, const struct layout_arrow *a) {
    int room = LAYOUT_LINE;
    for (size_t i = 0; i < l->step_count; i++) {
        int x = l->steps[i].x;
        if ((x > a->x1) == (x > a->x2) || x == a->x1 || x == a->x2) continue;
        int gap = abs(curve_at(a->y1, a->y, a->y2, x - a->x1, a->x2 - a->x1) - l->steps[i].y);
        if (gap < room) room = gap;
    }
    return room;
}

/* A message comes from the step that sent it or, if that is not in the picture, from the sender's side. Its arrow bends
 * away from other nodes' steps. Otherwise it would look as if such a node had relayed it. */
static struct layout_arrow arrow_to(const struct layout *l, const struct layout_step *s) {
    static const int aside[] = {8, -8, 16, -16, 24, -24, 36, -36};
    int side = l->events[s->event].scene.side;
    int x = s->sent == LAYOUT_NONE ? s->x + side * LOOP : l->steps[s->sent].x;
    int y = s->sent == LAYOUT_NONE ? s->y - CLEAR : l->steps[s->sent].y;
    struct layout_arrow best = {x, y, x == s->x ? x + side * LOOP : (x + s->x) / 2, (y + s->y) / 2, s->x, s->y};
    for (size_t i = 0; i < sizeof aside / sizeof *aside && arrow_room(l, &best) < CLEAR; i++) {
        struct layout_arrow bent = best;
        bent.y = (y + s->y) / 2 + aside[i];
        if (arrow_room(l, &bent) > arrow_room(l, &best)) best = bent;
    }
    return best;
}

/* ---- labels ---- */

static struct layout_box box_beside(const struct layout_step *s, int side, int shift) {
    int left = side < 0 ? s->x - LAYOUT_NEAR - s->wide : s->x + LAYOUT_NEAR, high = s->line_count * LAYOUT_LINE;
    int top = s->y - high / 2 + shift;
    return (struct layout_box){left, top, left + s->wide, top + high};
}

/* How much of the arrows a label would cover there. The head of an arrow counts most. */
static int covered_by(const struct layout *l, struct layout_box b) {
    int covered = 0;
    for (const struct layout_step *s = l->steps; s < l->steps + l->step_count; s++) {
        const struct layout_arrow *a = &s->arrow;
        if (!scene_arrives(s->part) || a->y1 - LOOP > b.bottom || a->y2 + LOOP < b.top) continue;
        int parts = (abs(a->x2 - a->x1) + a->y2 - a->y1) / 4 + 1;
        for (int i = 0; i <= parts; i++) {
            int x = curve_at(a->x1, a->x, a->x2, i, parts), y = curve_at(a->y1, a->y, a->y2, i, parts);
            if (x >= b.left && x <= b.right && y > b.top && y < b.bottom) covered += parts - i < 6 ? 5 : 1;
        }
    }
    return covered;
}

static bool is_free(const struct layout *l, const struct layout_step *s, struct layout_box b) {
    if (b.top < LAYOUT_TOP || b.bottom > l->bottom) return false;
    for (const struct layout_step *o = l->steps; o < l->steps + l->step_count; o++) {
        if (o == s || !o->line_count || b.top >= o->box.bottom || o->box.top >= b.bottom) continue;
        if (layout_highlights(l, o)) return false; /* its band spans the picture */
        if (b.left < o->box.right + LAYOUT_FAR && o->box.left < b.right + LAYOUT_FAR) return false;
    }
    return true;
}

static void move_label(const struct layout *l, struct layout_step *s) {
    int beyond = (s->line_count - 1) * LAYOUT_LINE / 2 + SHIFT; /* wholly above or below its point */
    const int shifts[] = {0, -SHIFT, SHIFT, -beyond, beyond};
    size_t tries = layout_highlights(l, s) ? 1 : sizeof shifts / sizeof *shifts;
    int least = covered_by(l, s->box);
    for (size_t i = 0; i < tries; i++)
        for (int side = -1; side <= 1 && least; side += 2) {
            struct layout_box b = box_beside(s, side, shifts[i]);
            int covered = is_free(l, s, b) ? covered_by(l, b) : least;
            if (covered >= least) continue;
            least = covered;
            s->box = b;
        }
}

void layout_place(struct layout *l) {
    struct layout_step *end = l->steps + l->step_count;
    for (struct layout_step *s = l->steps; s < end; s++) {
        if (scene_arrives(s->part)) s->arrow = arrow_to(l, s);
        s->box = box_beside(s, s->column ? 1 : -1, 0);
    }
    /* The outer nodes have their labels in the margins, which no arrow crosses. */
    for (int pass = 0; pass < 2; pass++)
        for (struct layout_step *s = l->steps; s < end; s++)
            if (s->line_count && s->column && s->column + 1 < (int)l->of.node_count) move_label(l, s);
}
