/* Draws what layout.c has placed. See diagram.h. */
#include "view/diagram.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "protocol/rpc.h"
#include "trace/named.h"
#include "view/layout.h"

struct box { /* of a text */
    int left, top, right, bottom;
};

struct diagram {
    struct layout l;
    struct box *texts; /* from the top down */
    size_t text_count;
    struct buffer *out;
};

bool diagram_draws(const struct view_run *run, const qrt_event *e) {
    switch (e->kind) {
    case QRT_KIND_TIMER: return run->own; /* if its step has changed something */
    case QRT_KIND_PERSIST:
    case QRT_KIND_STORED:
    case QRT_KIND_TERM:
    case QRT_KIND_APPLY:
    case QRT_KIND_BALLOT: return false; /* its message is drawn */
    case QRT_KIND_STATE: return e->index != 0 || e->detail == QRT_NAMED_NOTE;
    default: return true;
    }
}

/* ---- texts ---- */

/* ends: the text is right-aligned at x, whatever the font is. */
static void draw_text(struct diagram *d, const char *class, int x, int y, bool ends, const char *text) {
    buffer_printf(d->out, "<text class=\"qrt-%s\" x=\"%d\" y=\"%d\"%s>", class, x, y,
                  ends ? " text-anchor=\"end\"" : "");
    unicode_show_xml(d->out, text);
    buffer_printf(d->out, "</text>\n");
}

static void add_text(struct diagram *d, int from, int to, int y) {
    d->texts[d->text_count++] = (struct box){from, y - 6, to, y + 6};
}

/* Collects the texts' boxes. Each includes the space between the text and its lifeline. */
static void find_texts(struct diagram *d) {
    d->texts = mem_alloc((2 * d->l.step_count + 1) * sizeof *d->texts);
    for (size_t i = 0; i < d->l.step_count; i++) {
        const struct layout_step *s = &d->l.steps[i];
        if (s->side < 0) add_text(d, s->left - 2, s->x, s->y);
        if (s->side > 0 || *s->own) add_text(d, s->x, s->right + 2, s->y);
    }
}

static bool is_covered(const struct diagram *d, int x, int y) {
    for (size_t i = 0; i < d->text_count && d->texts[i].top < y; i++) {
        const struct box *b = &d->texts[i];
        if (x > b->left && x < b->right && y < b->bottom) return true;
    }
    return false;
}

/* ---- lines ---- */

struct arrow {
    int x1, y1, x2, y2;
    int bend; /* twice the offset of its middle */
};

static int arrow_x(const struct arrow *a, int part, int parts) {
    return a->x1 + (a->x2 - a->x1) * part / parts;
}

static int arrow_y(const struct arrow *a, int part, int parts) {
    return a->y1 + (a->y2 - a->y1) * part / parts + 2 * a->bend * part / parts * (parts - part) / parts;
}

/* The arrow's distance from the nearest step of a node between its ends. */
static int arrow_room(const struct diagram *d, const struct arrow *a) {
    int room = LAYOUT_ROW;
    for (size_t i = 0; i < d->l.step_count; i++) {
        int x = d->l.steps[i].x;
        if ((x - a->x1 > 0) == (x - a->x2 > 0) || x == a->x1 || x == a->x2) continue;
        int gap = abs(arrow_y(a, x - a->x1, a->x2 - a->x1) - d->l.steps[i].y);
        if (gap < room) room = gap;
    }
    return room;
}

/* Bends an arrow away from other nodes' steps. Otherwise it would look as if such a node had relayed the message. */
static void arrow_bend(const struct diagram *d, struct arrow *a) {
    static const int aside[] = {8, -8, 16, -16, 24, -24, 36, -36};
    int room = arrow_room(d, a);
    struct arrow other = *a;
    for (size_t i = 0; i < sizeof aside / sizeof *aside && room < 6; i++) {
        other.bend = aside[i];
        int there = arrow_room(d, &other);
        if (there <= room) continue;
        room = there;
        *a = other;
    }
}

/* Draws a part of an arrow as a path. Any part of a quadratic curve is itself quadratic. */
static void draw_part(struct diagram *d, const struct arrow *a, int from, int to, int parts) {
    int x1 = arrow_x(a, from, parts), y1 = arrow_y(a, from, parts), x2 = arrow_x(a, to, parts),
        y2 = arrow_y(a, to, parts);
    buffer_printf(d->out, "M%d %d", x1, y1);
    if (a->bend) {
        int y = a->y1 + (a->y2 - a->y1) * (from + to) / parts / 2;
        y += (int)((int64_t)a->bend * ((int64_t)(from + to) * parts - 2 * (int64_t)from * to) / parts / parts);
        buffer_printf(d->out, "Q%d %d %d %d", (x1 + x2) / 2, y, x2, y2);
    } else {
        buffer_printf(d->out, "L%d %d", x2, y2);
    }
}

/* Draws an arrow, with a gap at each text. */
static void draw_arrow(struct diagram *d, const char *class, const struct arrow *a) {
    int wide = abs(a->x2 - a->x1), high = abs(a->y2 - a->y1), parts = (wide > high ? wide : high) / 2 + 1, from = -1;
    bool any = false;
    buffer_printf(d->out, "<path class=\"qrt-%s\" d=\"", class);
    for (int i = 0; i <= parts; i++) {
        bool covered = is_covered(d, arrow_x(a, i, parts), arrow_y(a, i, parts));
        if (!covered && from < 0) from = i;
        if (from < 0 || (!covered && i < parts)) continue;
        bool long_enough = i > from + 2;
        if (long_enough) draw_part(d, a, from, covered ? i - 1 : i, parts);
        any |= long_enough;
        from = -1;
    }
    if (!any) draw_part(d, a, 0, parts, parts);
    buffer_printf(d->out, "\"/>");
}

static void draw_lifeline_part(struct diagram *d, uint8_t life, int x, int from, int to) {
    if (to <= from) return;
    buffer_printf(d->out, "<path class=\"qrt-%s\" d=\"", scene_lives[life]);
    for (size_t i = 0; i < d->text_count; i++) {
        const struct box *b = &d->texts[i];
        if (x <= b->left || x >= b->right || b->bottom <= from || b->top >= to) continue;
        if (b->top > from) buffer_printf(d->out, "M%d %dV%d", x, from, b->top);
        from = b->bottom;
    }
    if (to > from) buffer_printf(d->out, "M%d %dV%d", x, from, to);
    buffer_printf(d->out, "\"/>\n");
}

static void draw_lifeline(struct diagram *d, int column) {
    const struct layout *l = &d->l;
    uint8_t life = l->lives[column];
    int x = LAYOUT_FIRST + column * l->gap, from = LAYOUT_TOP;
    for (size_t i = 0; i < l->count; i++) {
        if (l->events[i].node != l->of.nodes[column] || l->step[i] == LAYOUT_NONE || l->labels[i].life == life)
            continue;
        draw_lifeline_part(d, life, x, from, l->steps[l->step[i]].y);
        life = l->labels[i].life;
        from = l->steps[l->step[i]].y;
    }
    draw_lifeline_part(d, life, x, from, l->height - 20);
}

/* ---- steps ---- */

/* The events of a step, one per line, as a tooltip. */
static void draw_title(struct diagram *d, size_t step, bool arrivals) {
    const char *gap = "";
    buffer_printf(d->out, "<title>");
    for (size_t i = d->l.steps[step].event; i < d->l.count; i++) {
        uint8_t part = d->l.labels[i].part;
        char line[256];
        if (d->l.step[i] != (int)step || part == PART_SENDS || scene_arrives(part) != arrivals) continue;
        trace_print_naming(&d->l.events[i], d->l.of.run->names, line, sizeof line);
        buffer_printf(d->out, "%s", gap);
        unicode_show_xml(d->out, line);
        gap = "\n";
    }
    buffer_printf(d->out, "</title>");
}

/* Draws a message from the step that sent it or, if that is not in the picture, from the sender's side. The arrow ends
 * after the message's name. */
static void draw_message(struct diagram *d, size_t step) {
    const struct layout_step *s = &d->l.steps[step];
    bool lost = s->part == PART_MISSES;
    int tip = s->x + s->side * 4, end = s->side < 0 ? s->name_x - 3 : s->own_x - 9;
    if (!*s->name) end = tip + s->side * 8;
    struct arrow a = {end + s->side * 24, s->y - 6, end, s->y, 0};
    buffer_printf(d->out, "<g>");
    draw_title(d, step, true);
    if (s->sent != LAYOUT_NONE) {
        a.x1 = d->l.steps[s->sent].x;
        a.y1 = d->l.steps[s->sent].y;
        arrow_bend(d, &a);
    }
    draw_arrow(d, lost ? "lost" : "send", &a);
    if (lost)
        buffer_printf(d->out, "<path class=\"qrt-miss\" d=\"M%d %dl8 8m0 -8l-8 8\"/>", tip + (s->side < 0 ? -8 : 0),
                      s->y - 4);
    else
        buffer_printf(d->out, "<path class=\"qrt-tip\" d=\"M%d %dl%d -4v8z\"/>", tip, s->y, s->side * 8);
    int x = s->x + s->side * LAYOUT_TIP;
    if (*s->name) draw_text(d, lost ? "name qrt-bad" : "name", x, s->y + 3, s->side < 0, s->name);
    buffer_printf(d->out, "</g>\n");
}

/* Draws a stub for a message whose arrival is not in the picture. */
static void draw_stub(struct diagram *d, size_t i) {
    const struct layout *l = &d->l;
    for (size_t k = 0; k < l->step_count; k++)
        if (l->steps[k].sent == l->step[i] && l->events[l->steps[k].event].link == l->events[i].link) return;
    const struct layout_step *s = &l->steps[l->step[i]];
    draw_arrow(d, "send qrt-open", &(struct arrow){s->x, s->y, s->x + l->labels[i].side * 28, s->y + 10, 0});
}

static void draw_own(struct diagram *d, size_t step) {
    static const char *const looks[] = {"dot", "good", "bad"};
    const struct layout_step *s = &d->l.steps[step];
    bool leads = false;
    for (size_t i = s->event; i < d->l.count; i++)
        leads |= d->l.step[i] == (int)step && d->l.events[i].kind == QRT_KIND_ROLE &&
                 d->l.events[i].detail == QRT_ROLE_LEADER;
    const char *class = leads ? "role" : looks[s->look];
    buffer_printf(d->out, "<g>");
    draw_title(d, step, false);
    if (s->part == PART_CRASHES)
        buffer_printf(d->out, "<path class=\"qrt-cross\" d=\"M%d %dl10 10m0 -10l-10 10\"/>", s->x - 5, s->y - 5);
    else if (s->part == PART_STARTS)
        buffer_printf(d->out, "<path class=\"qrt-good\" d=\"M%d %dh10l-5 8z\"/>", s->x - 5, s->y - 4);
    else
        buffer_printf(d->out, "<circle class=\"qrt-%s\" cx=\"%d\" cy=\"%d\" r=\"%s\"/>", class, s->x, s->y,
                      strcmp(class, "dot") == 0 ? "2.5" : "4");
    draw_text(d, "text", s->own_x, s->y + 3, false, s->own);
    buffer_printf(d->out, "</g>\n");
}

/* ---- the whole diagram ---- */

static void draw_frame(struct diagram *d) {
    const struct layout *l = &d->l;
    int width = l->of.slide ? 1280 : l->width, height = l->of.slide ? 720 : l->height;
    buffer_printf(d->out,
                  "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" viewBox=\"0 0 %d %d\" "
                  "font-family=\"ui-monospace,Menlo,Consolas,monospace\" font-size=\"10\">\n",
                  width, height, l->width, l->height);
    buffer_printf(d->out,
                  "<style>.qrt-up,.qrt-down,.qrt-leads,.qrt-stands,.qrt-guest,.qrt-asks{stroke:#8b949e;stroke-width:1."
                  "5;fill:none}"
                  ".qrt-stands{stroke:#d98a1f;stroke-dasharray:5 3}.qrt-guest{stroke-dasharray:2 "
                  "4}.qrt-asks{stroke:#b06aa0;stroke-width:4}"
                  ".qrt-down{stroke:#d1524f;stroke-dasharray:2 5}.qrt-leads{stroke:#d98a1f;stroke-width:5}"
                  ".qrt-text{fill:#737c87}.qrt-head{fill:#737c87;font-size:13px;font-weight:bold}"
                  ".qrt-send,.qrt-lost{stroke:#4f86d6;stroke-width:1;opacity:.75;fill:none}"
                  ".qrt-lost,.qrt-miss{stroke:#d1524f}.qrt-open{stroke-dasharray:2 3}"
                  ".qrt-name,.qrt-tip{fill:#4f86d6}.qrt-bad{fill:#d1524f}.qrt-good{fill:#3f9d63}.qrt-role{fill:#d98a1f}"
                  ".qrt-dot{fill:#8b949e}.qrt-cross,.qrt-miss{stroke:#d1524f;stroke-width:2.5;fill:none}"
                  ".qrt-miss{stroke-width:1.5}.qrt-band{fill:#d1524f;opacity:.18}");
    if (l->of.slide)
        buffer_printf(d->out,
                      ".qrt-text,.qrt-head{fill:#1b1f24}.qrt-name,.qrt-tip{fill:#0b5cad}.qrt-send{stroke:#0b5cad}"
                      ".qrt-bad{fill:#b3350a}.qrt-page{fill:#fff}");
    buffer_printf(d->out, "</style>\n");
    if (l->of.slide)
        buffer_printf(d->out, "<rect class=\"qrt-page\" width=\"%d\" height=\"%d\"/>\n", l->width, l->height);
}

static void draw_clock(struct diagram *d) {
    const struct layout *l = &d->l;
    int64_t time = -1;
    int y = 0;
    buffer_printf(d->out, "<text class=\"qrt-text\" x=\"%d\" y=\"%d\" text-anchor=\"end\">seconds</text>\n",
                  LAYOUT_CLOCK, LAYOUT_TOP - 14);
    for (size_t i = 0; i < l->step_count; i++) {
        const struct layout_step *s = &l->steps[i];
        if (s->y == y || l->events[s->event].time == time) continue;
        time = l->events[s->event].time;
        y = s->y;
        buffer_printf(
            d->out, "<text class=\"qrt-text\" x=\"%d\" y=\"%d\" text-anchor=\"end\">%" PRId64 ".%06" PRId64 "</text>\n",
            LAYOUT_CLOCK, y + 3, time / 1000000000, time / 1000 % 1000000);
    }
}

static void draw_columns(struct diagram *d) {
    for (size_t i = 0; i < d->l.of.node_count; i++) {
        buffer_printf(d->out, "<text class=\"qrt-head\" x=\"%d\" y=\"%d\" text-anchor=\"middle\">%s</text>\n",
                      LAYOUT_FIRST + (int)i * d->l.gap, LAYOUT_TOP - 14,
                      rpc_node_name(d->l.of.run->names, d->l.of.nodes[i]).text);
        draw_lifeline(d, (int)i);
    }
}

static void draw_all(struct diagram *d) {
    const struct layout *l = &d->l;
    find_texts(d);
    draw_frame(d);
    if (l->highlight < l->count && l->step[l->highlight] != LAYOUT_NONE)
        buffer_printf(d->out, "<rect class=\"qrt-band\" x=\"0\" y=\"%d\" width=\"%d\" height=\"%d\"/>\n",
                      l->steps[l->step[l->highlight]].y - LAYOUT_ROW / 2, l->width, LAYOUT_ROW);
    draw_clock(d);
    draw_columns(d);
    for (size_t i = 0; i < l->count; i++)
        if (l->events[i].kind == QRT_KIND_SEND && l->step[i] != LAYOUT_NONE) draw_stub(d, i);
    for (size_t i = 0; i < l->step_count; i++)
        if (l->steps[i].side) draw_message(d, i);
    for (size_t i = 0; i < l->step_count; i++)
        if (*l->steps[i].own) draw_own(d, i);
    if (*l->of.note) draw_text(d, "text", 8, l->height - 6, false, l->of.note);
    buffer_printf(d->out, "</svg>\n");
}

size_t diagram_svg(const struct diagram_of *of, struct buffer *out) {
    struct diagram d = {.out = out};
    size_t room = layout_init(&d.l, of);
    if (room == of->count) draw_all(&d);
    layout_free(&d.l);
    free(d.texts);
    return room;
}
