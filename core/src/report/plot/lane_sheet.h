/* The sheet on which lanes are laid out, from the top. All lengths are pixels. lanes.h describes the result. */
#pragma once

#include "base/array.h"
#include "report/plot/story.h"

enum { SHEET_WIDTH = 950, SHEET_MARGIN = 30, SHEET_TOP = 34, NAMES_LEAST = 84, NAMES_MOST = 200 };
enum { STATE_HEIGHT = 26, SIBLING_HEIGHT = 16, LINE_STEP = 18, INSET = 5 };
enum { LABEL_SIZE = 12, SMALL_SIZE = 10, MARK_SIZE = 11 };
enum { NODES_WHOLE = 20, LEGEND_MAX = 16, PLACES_MAX = NODES_WHOLE + CALLS_MAX };
#define BOLD_WIDTH 1.15

struct label {
    double x, width, top, bottom;
    double limit; /* to avoid an arrow, it may move right until it ends here */
    json_t *value;
    const char *brief; /* it has this text if that is not enough; may be NULL */
};

struct stroke {
    double x, y, to_x, to_y;
};

struct lane_place {
    uint16_t node; /* or a client */
    double top, bottom;
};

struct sheet_of_lanes {
    const struct plot_source *source;
    const struct axis *axis;
    struct lane_words *words;
    const struct story *story; /* NULL: the run has none */
    struct warp warp;
    double left, end, right; /* end: of the run; the last states continue from there to the right */
    double top, y;           /* of the bands, and of the next row */
    double lane_height;
    json_t *rows, *bars, *lines, *marks, *texts;
    ARRAY(struct label) labels;
    struct stroke strokes[ARROWS_MAX];
    struct lane_place places[PLACES_MAX];
    size_t stroke_count, place_count;
    const struct piece_kind *legend[LEGEND_MAX];
    size_t legend_count;
    bool merged; /* some pieces */
};

struct room { /* of a label: its bar, and the free part of the row around the bar */
    double left, right, low, high;
};

/* ---- lane_sheet.c ---- */

double label_width(const char *text, int size);
/* y: its baseline. The result is valid until the next label. */
struct label *put_label(struct sheet_of_lanes *s, double x, double y, const char *text, int size, const char *colour);
void label_embolden(struct label *l);
/* The first place from l->x on where it meets no other label, and no arrow if `strokes`. -1: no place is free. */
double label_free_place(const struct sheet_of_lanes *s, const struct label *l, bool strokes);
/* Puts a label at such a place between r.left and r.right. False: no place is free. */
bool put_loose_label(struct sheet_of_lanes *s, struct room r, double y, const char *text, const char *colour);
/* Where a label of that width begins: in its bar, after it, before it, or across a pale bar. -1: it does not fit. */
double label_place(struct room r, double width, const struct piece_kind *k);
void put_note(struct sheet_of_lanes *s, const char *text, const char *colour); /* breaks it between its words */

json_t *put_bar(struct sheet_of_lanes *s, double left, double right, double y, double height,
                const struct piece_kind *k);
/* Shades a part of the axis under all bars so far. */
void put_shade(struct sheet_of_lanes *s, double left, double right, const char *fill, double opacity);
json_t *put_mark(struct sheet_of_lanes *s, double x, double y, const struct piece_kind *k);
json_t *put_stroke(struct sheet_of_lanes *s, struct stroke k, const char *style, const char *colour);
void describe_shape(const struct sheet_of_lanes *s, json_t *shape, uint16_t node, const struct piece *p);
/* Draws a bar with the longest of its labels that fits. Returns where they end. */
double put_piece(struct sheet_of_lanes *s, uint16_t node, const struct piece *p, struct room r, double y,
                 double height);
void put_row(struct sheet_of_lanes *s, double y, const char *name, bool bold);
void add_to_legend(struct sheet_of_lanes *s, const struct piece_kind *k);
void note_lane(struct sheet_of_lanes *s, uint16_t node, double height);                /* that begins at s->y */
const struct lane_place *lane_place_of(const struct sheet_of_lanes *s, uint16_t node); /* NULL: it is not shown */

/* ---- lane_layout.c ---- */

void put_states(struct sheet_of_lanes *s, const struct lane *l);

/* ---- lane_violation.c ---- */

void put_violation(struct sheet_of_lanes *s);  /* says it above the lanes */
void mark_violation(struct sheet_of_lanes *s); /* numbers its events in the lanes, and lists them from s->y on */

/* ---- story_axis.c ---- */

/* Sets the warp, and the sheet's right end. */
void order_axis(struct sheet_of_lanes *s, const struct lane *lanes, size_t count, const struct intervals *faults);
json_t *order_ticks(struct sheet_of_lanes *s); /* also writes the axis' caption below s->y */

/* ---- story_layout.c ---- */

double call_width(const struct story_call *c, int length); /* that its labels of that length need */
void put_clients(struct sheet_of_lanes *s);
void put_locks(struct sheet_of_lanes *s);
/* Stacks the siblings of the state that begins at that time. False: it has none. */
bool put_siblings(struct sheet_of_lanes *s, const struct lane *l, double start, struct room r);
bool story_has_walls(const struct intervals *faults); /* whether its partitions are drawn as walls between lanes */
/* Draws what crosses the lanes, which end at s->y. */
void put_story(struct sheet_of_lanes *s, const struct lane *lanes, size_t count, const struct intervals *faults);
