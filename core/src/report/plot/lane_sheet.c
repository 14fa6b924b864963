/* The shapes and labels of the lanes. See lane_sheet.h. */
#include "report/plot/lane_sheet.h"

#include <string.h>

#include "base/json.h"
#include "base/unicode.h"
#include "report/look.h"

enum { CLEARANCE = 4 }; /* pixels beside a label that avoids something */

double label_width(const char *text, int size) {
    return look_width(text) * size / 10.0;
}

struct label *put_label(struct sheet_of_lanes *s, double x, double y, const char *text, int size, const char *colour) {
    json_t *value = json_pack("{s:f, s:f, s:o, s:i, s:s}", "x", x, "y", y, "text", words_value(text), "size", size,
                              "fill", look_colour(colour));
    json_array_append_new(s->texts, value);
    array_push(&s->labels, (struct label){x, label_width(text, size), y - 0.8 * size, y + 0.25 * size, 0, value});
    return array_last(&s->labels);
}

void label_embolden(struct label *l) {
    put_bool(l->value, "bold", true);
    l->width *= BOLD_WIDTH;
}

json_t *put_stroke(struct sheet_of_lanes *s, struct stroke k, const char *style, const char *colour) {
    json_t *line = json_pack("{s:f, s:f, s:f, s:f, s:s, s:s}", "x", k.x, "y", k.y, "to_x", k.to_x, "to_y", k.to_y,
                             "style", style, "fill", look_colour(colour));
    json_array_append_new(s->lines, line);
    if (strcmp(style, "wall") && s->stroke_count < ARROWS_MAX) s->strokes[s->stroke_count++] = k;
    return line;
}

/* Where a label must begin to be clear of what lies between left and right. */
static double past(double x, double width, double left, double right) {
    return x < right + CLEARANCE && x + width > left - CLEARANCE ? right + CLEARANCE : x;
}

static double past_stroke(double x, const struct label *l, const struct stroke *k) {
    double upper = k->y < k->to_y ? k->y : k->to_y, lower = k->y + k->to_y - upper;
    if (lower <= l->top || upper >= l->bottom || upper >= lower) return x;
    double slope = (k->to_x - k->x) / (k->to_y - k->y);
    double one = k->x + slope * ((upper > l->top ? upper : l->top) - k->y);
    double other = k->x + slope * ((lower < l->bottom ? lower : l->bottom) - k->y);
    return one < other ? past(x, l->width, one, other) : past(x, l->width, other, one);
}

double label_free_place(const struct sheet_of_lanes *s, const struct label *l, bool strokes) {
    double x = l->x, before = -1;
    while (x > before && x + l->width <= l->limit) {
        before = x;
        for (size_t i = 0; strokes && i < s->stroke_count; i++) x = past_stroke(x, l, &s->strokes[i]);
        for (size_t i = 0; i < s->labels.count; i++) {
            const struct label *o = &s->labels.at[i];
            if (o != l && o->top < l->bottom && o->bottom > l->top) x = past(x, l->width, o->x, o->x + o->width);
        }
    }
    return x + l->width <= l->limit ? x : -1;
}

bool put_loose_label(struct sheet_of_lanes *s, struct room r, double y, const char *text, const char *colour) {
    struct label l = {r.left, label_width(text, MARK_SIZE), y - 0.8 * MARK_SIZE, y + 0.25 * MARK_SIZE, r.right};
    double x = label_free_place(s, &l, true);
    if (x < 0) x = label_free_place(s, &l, false);
    if (x >= 0) put_label(s, x, y, text, MARK_SIZE, colour);
    return x >= 0;
}

json_t *put_bar(struct sheet_of_lanes *s, double left, double right, double y, double height,
                const struct piece_kind *k) {
    json_t *bar = json_pack("{s:f, s:f, s:f, s:f, s:s, s:f, s:s}", "x", left, "y", y, "width", right - left, "height",
                            height, "fill", look_colour(k->fill), "opacity", k->opacity, "outline",
                            k->outline ? look_colour(k->outline) : "");
    json_array_append_new(s->bars, bar);
    return bar;
}

void put_shade(struct sheet_of_lanes *s, double left, double right, const char *fill, double opacity) {
    json_t *band = put_bar(s, left, right, s->top, s->y - s->top, &(struct piece_kind){NULL, fill, NULL, opacity});
    json_array_insert(s->bars, 0, band);
    json_array_remove(s->bars, json_array_size(s->bars) - 1);
}

json_t *put_mark(struct sheet_of_lanes *s, double x, double y, const struct piece_kind *k) {
    static const char *const shapes[] = {"", "circle", "diamond", "up", "down", "badge"};
    json_t *mark =
        json_pack("{s:f, s:f, s:s, s:s}", "x", x, "y", y, "shape", shapes[k->shape], "fill", look_colour(k->fill));
    json_array_append_new(s->marks, mark);
    return mark;
}

void describe_shape(const struct sheet_of_lanes *s, json_t *shape, uint16_t node, const struct piece *p) {
    if (!node) return;
    put_int(shape, node > QRT_CLIENT ? "client" : "node", node);
    put_text(shape, "kind", p->kind->name);
    put_text(shape, "says", p->says[0] ? p->says[0] : p->kind->name);
    put_real(shape, "start", p->start);
    put_real(shape, "end", p->end < s->axis->to ? p->end : s->axis->to);
}

void put_row(struct sheet_of_lanes *s, double y, const char *name, bool bold) {
    char brief[PIECE_TEXT_MAX];
    size_t size = sizeof brief;
    do text_fit(brief, size--, "%s", name);
    while (label_width(brief, 15) > NAMES_MOST - 12);
    json_array_append_new(s->rows, json_pack("[f, o, b]", y, words_value(brief), bold));
}

void note_lane(struct sheet_of_lanes *s, uint16_t node, double height) {
    if (s->place_count < PLACES_MAX) s->places[s->place_count++] = (struct lane_place){node, s->y, s->y + height};
}

const struct lane_place *lane_place_of(const struct sheet_of_lanes *s, uint16_t node) {
    for (size_t i = 0; i < s->place_count; i++)
        if (s->places[i].node == node) return &s->places[i];
    return NULL;
}

void add_to_legend(struct sheet_of_lanes *s, const struct piece_kind *k) {
    for (size_t i = 0; i < s->legend_count; i++)
        if (s->legend[i] == k) return;
    if (s->legend_count < LEGEND_MAX) s->legend[s->legend_count++] = k;
}

double label_place(struct room r, double width, const struct piece_kind *k) {
    if (r.left + INSET + width + 2 <= r.right) return r.left + INSET;
    if (r.right + INSET + width + INSET <= r.high) return r.right + INSET;
    if (r.left - INSET - width - INSET >= r.low) return r.left - INSET - width;
    if (k->dark || k->opacity >= 1 || r.high - r.low < width + 2 * INSET) return -1;
    return r.left + width + 2 * INSET <= r.high ? r.left + INSET : r.high - INSET - width;
}

double put_piece(struct sheet_of_lanes *s, uint16_t node, const struct piece *p, struct room r, double y,
                 double height) {
    if (p->kind->opacity < 1 && (s->warp.bursts || s->story)) /* the shade of a band must not change its colour */
        put_bar(s, r.left, r.right, y, height, &(struct piece_kind){NULL, "bg", NULL, 1});
    describe_shape(s, put_bar(s, r.left, r.right, y, height, p->kind), node, p);
    for (int i = 0; i < 2 * PIECE_TEXTS; i++) {
        const char *text = p->says[i / 2];
        int size = i % 2 ? SMALL_SIZE : LABEL_SIZE;
        double width = text ? label_width(text, size) : 0, x = text ? label_place(r, width, p->kind) : -1;
        if (x < 0) continue;
        bool on_dark = p->kind->dark && x > r.left && x < r.right;
        struct label *l = put_label(s, x, y + height / 2 + 0.36 * size, text, size,
                                    on_dark                       ? "bg"
                                    : p->peer && p->kind->outline ? p->kind->outline
                                                                  : "fg");
        if (x > r.left) l->limit = r.right - 2;
        if (node && i / 2 == PIECE_TEXTS - 1) add_to_legend(s, p->kind);
        return x + width > r.right ? x + width : r.right;
    }
    if (!s->story || !p->kind->usual || p->start > s->axis->from) add_to_legend(s, p->kind);
    return r.right;
}

void put_note(struct sheet_of_lanes *s, const char *text, const char *colour) {
    while (*text) {
        char line[256];
        size_t size = text_format(line, sizeof line, "%s", text);
        for (char *gap; (text[size] && text[size] != ' ') || label_width(line, MARK_SIZE) > s->right - s->left;) {
            if (!(gap = strrchr(line, ' '))) break;
            *gap = 0;
            size = (size_t)(gap - line);
        }
        put_label(s, s->left, s->y += LINE_STEP, line, MARK_SIZE, colour);
        text += size + (text[size] == ' ');
    }
}
