/* Draws what layout.c has placed. See diagram.h. */
#include "report/view/diagram.h"

#include <string.h>

#include "base/real.h"
#include "base/unicode.h"
#include "protocol/rpc.h"
#include "record/trace/named.h"
#include "report/look.h"
#include "report/view/layout.h"

#define ZOOM 15 /* tenths: font size 10 has 15 pixels */

/* The legend's samples have the classes key-*. */
static const char STYLE[] =
    "<style>.qrt-up,.qrt-guest,.key-guest{stroke:$line;stroke-width:1.5}.qrt-guest,.key-guest{stroke-dasharray:2 4}"
    ".qrt-stands,.key-stands{stroke:$lead;stroke-width:2;stroke-dasharray:5 3}"
    ".qrt-leads,.key-leads{stroke:$lead;stroke-width:5}.qrt-asks,.key-asks{stroke:$act;stroke-width:4}"
    ".qrt-down,.key-down{stroke:$bad;stroke-width:1.5;stroke-dasharray:2 5}"
    ".qrt-send,.qrt-lost,.key-send,.key-lost{stroke-width:1.3;fill:none}.qrt-lost,.key-lost{stroke-dasharray:5 3}"
    ".qrt-open{stroke-dasharray:2 "
    "3}.qrt-cross,.qrt-miss,.key-miss{stroke:$bad;stroke-width:1.8}.qrt-cross{stroke-width:3}"
    ".qrt-head{font-size:13px;font-weight:bold}.qrt-bad{fill:$bad}.qrt-good{fill:$good}</style>\n";

struct diagram {
    struct layout l;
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

/* y: the top of its line. ends: the text is right-aligned at x, whatever the font is. */
static void draw_text(struct diagram *d, const char *colour, int x, int y, bool ends, const char *text) {
    buffer_printf(d->out, "<text x=\"%d\" y=\"%d\" fill=\"%s\"%s>", x, y + 10, colour,
                  ends ? " text-anchor=\"end\"" : "");
    unicode_show_xml(d->out, text);
    buffer_printf(d->out, "</text>\n");
}

/* ---- lines ---- */

/* Draws an arrow with its head, or with a cross if its message is lost. family: how its classes begin. */
static void draw_arrow(struct diagram *d, const char *family, struct layout_arrow a, uint8_t part, uint8_t hue) {
    int side = a.x < a.x2 ? -1 : 1;
    bool lost = part == PART_MISSES, straight = a.x1 != a.x2 && a.y == (a.y1 + a.y2) / 2;
    double dx = a.x - a.x2, dy = a.y - a.y2, length = real_sqrt(dx * dx + dy * dy);
    dx /= length, dy /= length; /* from the head backwards */
    buffer_printf(d->out, "<path class=\"%s-%s\" d=\"M%d %d", family, lost ? "lost" : "send", a.x1, a.y1);
    if (!straight) buffer_printf(d->out, "Q%d %d", a.x, a.y);
    buffer_printf(d->out, " %.1f %.1f\" stroke=\"%s\"/>", a.x2 + 6 * dx, a.y2 + 6 * dy, look_hue(hue));
    if (lost)
        buffer_printf(d->out, "<path class=\"%s-miss\" d=\"M%d %dl6 6m0 -6l-6 6\"/>\n", family, a.x2 + side * 4 - 3,
                      a.y2 - 3);
    else
        buffer_printf(d->out,
                      "<path class=\"%s-tip\" d=\"M0 0l%d -3v6z\" transform=\"matrix(%.2f %.2f %.2f %.2f %.1f %.1f)\" "
                      "fill=\"%s\"/>\n",
                      family, side * 8, side * dx, side * dy, -side * dy, side * dx, a.x2 + 2 * dx, a.y2 + 2 * dy,
                      look_hue(hue));
}

/* Draws a stub for a message whose arrival is not in the picture. */
static void draw_stub(struct diagram *d, size_t send) {
    const struct layout *l = &d->l;
    const struct layout_event *v = &l->events[send];
    for (size_t i = 0; i < l->step_count; i++)
        if (scene_arrives(l->steps[i].part) && l->events[l->steps[i].event].sent == send) return;
    buffer_printf(d->out, "<path class=\"qrt-send qrt-open\" d=\"M%d %dl%d 10\" stroke=\"%s\"/>\n", l->steps[v->step].x,
                  l->steps[v->step].y, v->scene.side * 24, look_hue(v->scene.hue));
}

static void draw_lifeline_part(struct diagram *d, uint8_t life, int x, int from, int to) {
    if (to > from) buffer_printf(d->out, "<path class=\"qrt-%s\" d=\"M%d %dV%d\"/>\n", scene_lives[life], x, from, to);
}

/* The life of a column after a drawn event. A client stops waiting even if the picture leaves out its answer. */
static uint8_t life_after(const struct layout *l, const struct layout_event *v, int column, uint8_t life) {
    if (l->steps[v->step].column == column) return v->scene.life;
    return life == LIFE_ASKS ? l->lives[(size_t)(v - l->events) * l->of.node_count + (size_t)column] : life;
}

static void draw_column(struct diagram *d, int column) {
    const struct layout *l = &d->l;
    uint8_t life = l->lives[column];
    int x = l->first + column * l->gap, from = LAYOUT_TOP;
    buffer_printf(d->out, "<text class=\"qrt-head\" x=\"%d\" y=\"%d\" text-anchor=\"middle\">%s</text>\n", x,
                  LAYOUT_TOP - 7, rpc_node_name(l->of.run->names, l->of.nodes[column]).text);
    for (const struct layout_event *v = l->events; v < l->events + l->count; v++) {
        if (v->step == LAYOUT_NONE || life_after(l, v, column, life) == life) continue;
        draw_lifeline_part(d, life, x, from, l->steps[v->step].y);
        life = life_after(l, v, column, life);
        from = l->steps[v->step].y;
    }
    draw_lifeline_part(d, life, x, from, l->bottom);
}

/* ---- steps ---- */

/* The events of a step, one per line, as a tooltip. */
static void draw_title(struct diagram *d, const struct layout_step *s) {
    const struct layout *l = &d->l;
    const char *gap = "";
    buffer_printf(d->out, "<title>");
    for (size_t i = s->event; i < l->count; i++) {
        char line[256];
        if (l->events[i].step != s - l->steps || l->events[i].scene.part == PART_SENDS) continue;
        trace_print_naming(layout_traced(l, i), l->of.run->names, l->of.run->ballots && !l->of.run->own, line,
                           sizeof line);
        buffer_printf(d->out, "%s", gap);
        unicode_show_xml(d->out, line);
        gap = "\n";
    }
    buffer_printf(d->out, "</title>");
}

static void draw_point(struct diagram *d, const struct layout_step *s) {
    if (s->part == PART_CRASHES)
        buffer_printf(d->out, "<path class=\"qrt-cross\" d=\"M%d %dl10 10m0 -10l-10 10\"/>", s->x - 5, s->y - 5);
    else if (s->part == PART_STARTS)
        buffer_printf(d->out, "<path class=\"qrt-good\" d=\"M%d %dh10l-5 8z\"/>", s->x - 5, s->y - 4);
    else if (s->acts)
        buffer_printf(d->out, "<circle class=\"qrt-%s\" cx=\"%d\" cy=\"%d\" r=\"%s\"/>",
                      s->look ? scene_looks[s->look] : "dot", s->x, s->y, s->look ? "4" : "2.5");
}

/* The marked step has a band. It is red if the caption names a violation. */
static const char *colour_behind(const struct layout *l, const struct layout_step *s) {
    return look_colour(!layout_highlights(l, s) ? "bg" : *l->of.note ? "pale" : "soft");
}

static void draw_step(struct diagram *d, const struct layout_step *s) {
    const char *behind = colour_behind(&d->l, s);
    bool left = s->box.left < s->x;
    buffer_printf(d->out, "<g>");
    draw_title(d, s);
    draw_point(d, s);
    for (int i = 0; i < s->line_count; i++) {
        int wide = look_width(s->lines[i].text), x = left ? s->box.right : s->box.left,
            y = s->box.top + i * LAYOUT_LINE;
        buffer_printf(d->out, "<path d=\"M%d %dh%dv10H%dz\" fill=\"%s\" fill-opacity=\".8\"/>", x, y + 2,
                      left ? -wide : wide, x, behind);
        draw_text(d, s->lines[i].colour, x, y, left, s->lines[i].text);
    }
    buffer_printf(d->out, "</g>\n");
}

/* ---- the whole diagram ---- */

/* A row has the time of its first step with a label. */
static void draw_clock(struct diagram *d) {
    const struct layout *l = &d->l;
    char time[32], last[32] = "";
    int y = 0;
    draw_text(d, look_colour("dim"), l->clock, LAYOUT_TOP - 17, true, "ms");
    for (const struct layout_step *s = l->steps; s < l->steps + l->step_count; s++) {
        layout_time(layout_traced(l, s->event)->time, time);
        if (!s->line_count || s->y == y || !strcmp(time, last)) continue;
        memcpy(last, time, sizeof last);
        y = s->y;
        draw_text(d, look_colour("dim"), l->clock, y - LAYOUT_LINE / 2, true, time);
    }
}

static void draw_key(struct diagram *d, const struct layout_key *k) {
    int top = d->l.bottom + LAYOUT_BORDER + k->row * LAYOUT_LINE, y = top + LAYOUT_LINE / 2,
        end = k->x + LAYOUT_SAMPLE - 2;
    if (k->part) draw_arrow(d, "key", (struct layout_arrow){k->x, y, k->x, y, end, y}, k->part, k->hue);
    if (k->life)
        buffer_printf(d->out, "<path class=\"key-%s\" d=\"M%d %dH%d\"/>", scene_lives[k->life], k->x, y, end - 2);
    draw_text(d, look_hue(k->hue), k->x + (k->part || k->life ? LAYOUT_SAMPLE : 0), top, false, k->says);
}

static void draw_all(struct diagram *d) {
    const struct layout *l = &d->l;
    const struct layout_step *s, *end = l->steps + l->step_count;
    look_begin(d->out, (struct look_sheet){l->width, l->height, 10, l->of.slide ? 1280 : l->width * ZOOM / 10,
                                           l->of.slide ? 720 : l->height * ZOOM / 10, "space-time diagram"});
    look_fill(d->out, STYLE);
    for (s = l->steps; s < end; s++)
        if (layout_highlights(l, s))
            buffer_printf(d->out, "<rect class=\"qrt-band\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n",
                          s->box.top - 2, l->width, s->box.bottom - s->box.top + 4, colour_behind(l, s));
    draw_clock(d);
    for (size_t i = 0; i < l->of.node_count; i++) draw_column(d, (int)i);
    for (size_t i = 0; i < l->count; i++)
        if (l->events[i].scene.part == PART_SENDS && l->events[i].step != LAYOUT_NONE) draw_stub(d, i);
    for (s = l->steps; s < end; s++)
        if (scene_arrives(s->part)) draw_arrow(d, "qrt", s->arrow, s->part, l->events[s->event].scene.hue);
    for (s = l->steps; s < end; s++)
        if (s->line_count) draw_step(d, s);
    buffer_printf(d->out, "<g class=\"qrt-legend\">\n");
    for (size_t i = 0; i < l->key_count; i++) draw_key(d, &l->keys[i]);
    buffer_printf(d->out, "</g>\n");
    int last = l->height - LAYOUT_LINE - 5;
    if (*l->caption) draw_text(d, look_colour("fg"), LAYOUT_BORDER, last, false, l->caption);
    if (l->of.run->warning)
        draw_text(d, look_colour("bad"), LAYOUT_BORDER, last - (*l->caption ? LAYOUT_LINE : 0), false,
                  l->of.run->warning);
    buffer_printf(d->out, "</svg>\n");
}

size_t diagram_svg(const struct diagram_of *of, struct buffer *out) {
    struct diagram d = {.out = out};
    size_t room = layout_init(&d.l, of);
    if (room == of->count) draw_all(&d);
    layout_free(&d.l);
    return room;
}
