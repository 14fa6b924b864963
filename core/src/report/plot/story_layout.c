/* Draws the parts of a story on the sheet of the lanes. See story.h. */
#include <string.h>

#include "base/json.h"
#include "report/plot/lane_sheet.h"

enum { CALL_HEIGHT = 38, CALL_GAP = 8, LEAD_HEIGHT = 3, SHADED_MAX = 8 };
#define ANSWER_SIGN "\xe2\x86\x92 " /* an arrow to the right */

static struct room room_between(const struct sheet_of_lanes *s, double start, double end) {
    return (struct room){warp_place(&s->warp, start), warp_place(&s->warp, end), s->left, s->right};
}

/* ---- lanes ---- */

double call_width(const struct story_call *c, int length) {
    double asks = label_width(c->asks[length], LABEL_SIZE);
    double answer = (label_width(ANSWER_SIGN, LABEL_SIZE) + label_width(c->answer[length], LABEL_SIZE)) * BOLD_WIDTH;
    return (asks > answer ? asks : answer) + 2 * INSET + 4;
}

/* Puts the longest text that fits between r.left and r.high. */
static void put_call_line(struct sheet_of_lanes *s, struct room r, const struct story_call *c, bool answer) {
    for (int i = 0; i < 2 * PIECE_TEXTS; i++) {
        const char *text = answer ? lane_text(s->words, ANSWER_SIGN "%s", c->answer[i / 2]) : c->asks[i / 2];
        int size = i % 2 ? SMALL_SIZE : LABEL_SIZE;
        if (r.left + INSET + label_width(text, size) * (answer ? BOLD_WIDTH : 1) + 1 > r.high) continue;
        struct label *l =
            put_label(s, r.left + INSET, s->y + (answer ? 32 : 15), text, size, answer && c->fails ? "bad" : "fg");
        if (answer) label_embolden(l);
        return;
    }
}

static void put_call(struct sheet_of_lanes *s, const struct story_call *c, struct room r) {
    struct piece_kind frame = {"call", c->fails ? "pale" : "bg", c->fails ? "bad" : "dim", 1};
    double part = (r.right - r.left) / (double)(c->value_count ? c->value_count : 1);
    put_bar(s, r.left, r.right, s->y, CALL_HEIGHT, &frame);
    for (size_t i = 0; i < c->value_count; i++)
        put_bar(s, r.left + (double)i * part, r.left + (double)(i + 1) * part, s->y, CALL_HEIGHT, c->values[i]);
    frame.opacity = 0;
    json_t *bar = put_bar(s, r.left, r.right, s->y, CALL_HEIGHT, &frame);
    const char *says = lane_text(s->words, "%s " ANSWER_SIGN "%s", c->asks[0], c->answer[0]);
    describe_shape(s, bar, c->client, &(struct piece){c->start, c->end, &frame, {says}});
    put_call_line(s, r, c, false);
    put_call_line(s, r, c, true);
}

void put_clients(struct sheet_of_lanes *s) {
    const struct story_call *end = s->story->calls + s->story->call_count;
    for (const struct story_call *c = s->story->calls; c < end; s->y += CALL_HEIGHT) {
        uint16_t client = c->client;
        s->y += CALL_GAP;
        put_row(s, s->y + CALL_HEIGHT / 2.0, lane_text(s->words, "c%d", (uint16_t)(client - QRT_CLIENT)), true);
        note_lane(s, client, CALL_HEIGHT);
        put_bar(s, s->left, s->right, s->y + CALL_HEIGHT / 2.0 - 0.5, 1, &(struct piece_kind){NULL, "line", NULL, 1});
        for (; c < end && c->client == client; c++) {
            struct room r = room_between(s, c->start, c->end);
            if (c + 1 < end && c[1].client == client) r.high = warp_place(&s->warp, c[1].start);
            if (r.left > s->right - 3) r.left = s->right - 3;
            r.right = r.right < r.left + 4 ? r.left + 3 : r.right - 1;
            if (c->end > c->start && r.right < r.high) r.high = r.right; /* only an instant has its words beside it */
            put_call(s, c, r);
        }
    }
    s->y += s->story->call_count ? CALL_GAP : 0;
}

void put_locks(struct sheet_of_lanes *s) {
    for (size_t i = 0; i < s->story->lock_count; i++) {
        s->y += CALL_GAP;
        put_row(s, s->y + s->lane_height / 2, s->story->locks[i].name, true);
        put_states(s, &s->story->locks[i].lane);
        s->y += s->lane_height;
    }
}

bool put_siblings(struct sheet_of_lanes *s, const struct lane *l, double start, struct room r) {
    size_t first = 0, count = 0;
    while (first < l->siblings.count && l->siblings.at[first].start < start) first++;
    while (first + count < l->siblings.count && l->siblings.at[first + count].start <= start) count++;
    for (size_t i = 0; i < count; i++) {
        double height = s->lane_height / (double)count;
        put_piece(s, l->node, &l->siblings.at[first + i], r, s->y + (double)i * height, height);
    }
    return count;
}

/* ---- what crosses the lanes ---- */

bool story_has_walls(const struct intervals *faults) {
    for (size_t i = 0; i < faults->count; i++)
        if (!strcmp(faults->at[i].kind, "partition") && !faults->at[i].sides[1]) return false;
    return faults->count <= SHADED_MAX;
}

/* The height of a partition's wall below that lane; 0: it has none there. */
static double wall_below(const struct sheet_of_lanes *s, const struct interval *v, const struct lane_place *p) {
    if (p + 1 == s->places + s->place_count || p->node >= INTERVAL_SIDES || p[1].node >= INTERVAL_SIDES) return 0;
    return v->sides[p->node] && v->sides[p[1].node] && v->sides[p->node] != v->sides[p[1].node]
               ? p[1].top - (p[1].top - p->bottom < 30 ? 16 : 22)
               : 0;
}

static void put_walls(struct sheet_of_lanes *s, const struct intervals *faults) {
    for (size_t i = 0; i < faults->count && faults->count <= SHADED_MAX; i++) {
        const struct interval *v = &faults->at[i];
        struct piece p = piece_of(s->axis, v->start, v->end, NULL);
        struct room r = room_between(s, p.start, p.end);
        if (!text_lists("crash pause", v->kind)) put_shade(s, r.left, r.right, "hue2", 0.06);
        for (size_t k = 0; k < s->place_count && story_has_walls(faults); k++) {
            double y = wall_below(s, v, &s->places[k]);
            if (y > 0) put_stroke(s, (struct stroke){r.left, y, r.right, y}, "wall", "hue2");
        }
    }
}

/* A lost message ends at the first wall on its way, or else just before its receiver. */
static double end_of_lost(const struct sheet_of_lanes *s, const struct story_arrow *a, const struct intervals *faults,
                          struct stroke k) {
    double y = k.to_y + (k.to_y > k.y ? -6 : 6);
    for (size_t i = 0; i < faults->count && story_has_walls(faults); i++) {
        struct piece p = piece_of(s->axis, faults->at[i].start, faults->at[i].end, NULL);
        for (size_t n = 0; n < s->place_count && p.start <= a->end && a->start <= p.end; n++) {
            double wall = wall_below(s, &faults->at[i], &s->places[n]);
            if (wall > 0 && (wall - k.y) * (wall - y) < 0) y = wall;
        }
    }
    return y;
}

/* Sets all arrows, also those that are not drawn because a lane is missing: these have no length. */
static void put_arrows(struct sheet_of_lanes *s, const struct intervals *faults, struct stroke *drawn) {
    for (size_t i = 0; i < s->story->arrow_count; i++) {
        const struct story_arrow *a = &s->story->arrows[i];
        const struct lane_place *from = lane_place_of(s, a->from), *to = lane_place_of(s, a->to);
        struct room r = room_between(s, a->start, a->end);
        if (!from || !to) continue;
        drawn[i] =
            (struct stroke){r.left, from < to ? from->bottom : from->top, r.right, from < to ? to->top : to->bottom};
        if (a->lost) drawn[i].to_y = end_of_lost(s, a, faults, drawn[i]);
        json_t *line = put_stroke(s, drawn[i], a->lost ? "lost" : "arrow",
                                  a->lost                                      ? "bad"
                                  : a->from > QRT_CLIENT || a->to > QRT_CLIENT ? "dim"
                                                                               : "fg");
        put_int(line, "from", a->from);
        put_int(line, "to", a->to);
    }
}

/* Whether the label of an earlier arrow serves this one too. distance: between their beginnings. */
static bool shares_name(const struct story_arrow *earlier, const struct story_arrow *a, double distance) {
    if (earlier->from != a->from || earlier->name != a->name) return false;
    if (!a->name) return earlier->start == a->start && earlier->lost == a->lost;
    return (distance < 0 ? -distance : distance) < label_width(a->name, MARK_SIZE) + 4 * INSET;
}

/* Other arrows may push a label up to one that says the same. */
static bool repeats_label(const struct sheet_of_lanes *s, const struct label *l) {
    for (const struct label *o = s->labels.at; o < l; o++)
        if (o->top < l->bottom && o->bottom > l->top && o->x < l->x + l->width + 4 * INSET &&
            l->x < o->x + o->width + 4 * INSET && !strcmp(text_at(o->value, "text"), text_at(l->value, "text")))
            return true;
    return false;
}

static void name_arrows(struct sheet_of_lanes *s, const struct stroke *drawn) {
    for (size_t i = 0; i < s->story->arrow_count; i++) {
        const struct story_arrow *a = &s->story->arrows[i], *b = s->story->arrows;
        const struct stroke *k = &drawn[i];
        while (b < a && !shares_name(b, a, k->x - drawn[b - s->story->arrows].x)) b++;
        if (b < a || k->y <= 0 || (!a->name && !a->lost)) continue;
        bool below = k->to_y < k->y && k->to_y < lane_place_of(s, a->to)->bottom + 12; /* its receiver is in the way */
        double x = (a->name ? k->x : k->to_x) + INSET + 3,
               y = a->name ? k->y + (k->to_y > k->y ? 13 : -6) : k->to_y + (below ? 12 : -4);
        double limit = x + (a->name ? 170 : 60);
        struct room r = {x, limit < s->right ? limit : s->right};
        bool put = put_loose_label(s, r, y, a->name ? a->name : "lost", a->lost ? "bad" : "dim");
        if (!put || !repeats_label(s, array_last(&s->labels))) continue;
        json_array_remove(s->texts, json_array_size(s->texts) - 1);
        s->labels.count--;
    }
}

static void put_leads(struct sheet_of_lanes *s, const struct lane *l) {
    double y = lane_place_of(s, l->node)->top, taken = 0;
    for (size_t i = 0; i < l->leads.count; i++) {
        const struct piece *p = &l->leads.at[i];
        struct room r = room_between(s, p->start, p->end < s->axis->to ? p->end : 2 * s->axis->to);
        const char *colour = p->kind->dark ? "hue1" : "hue3";
        if (r.right < taken + 1) continue;
        put_bar(s, r.left, taken = r.right, y - LEAD_HEIGHT, LEAD_HEIGHT, &(struct piece_kind){NULL, colour, NULL, 1});
        if (!put_loose_label(s, r, y - 7, p->kind->name, colour)) add_to_legend(s, p->kind);
    }
}

static void avoid_arrows(struct sheet_of_lanes *s, struct label *l) {
    double x = label_free_place(s, l, true), width = l->width;
    if (x < 0 && l->brief && l->limit > 0) {
        l->width = label_width(l->brief, MARK_SIZE);
        x = label_free_place(s, l, true);
        if (x >= 0) put_text(l->value, "text", l->brief);
        if (x < 0) l->width = width;
    }
    if (x >= 0) put_real(l->value, "x", l->x = x);
}

void put_story(struct sheet_of_lanes *s, const struct lane *lanes, size_t count, const struct intervals *faults) {
    struct stroke drawn[ARROWS_MAX] = {0};
    put_walls(s, faults);
    put_arrows(s, faults, drawn);
    for (size_t i = 0; i < s->labels.count && s->stroke_count; i++) avoid_arrows(s, &s->labels.at[i]);
    for (size_t i = 0; i < count; i++) put_leads(s, &lanes[i]);
    name_arrows(s, drawn);
}

#undef ANSWER_SIGN
