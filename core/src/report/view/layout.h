/* The scene (scene.h), scaled to a page or a slide. See diagram.h. Lengths are pixels at font size 10. */
#pragma once

#include "report/view/diagram.h"
#include "report/view/scene.h"

enum {
    LAYOUT_TOP = 28,  /* where lifelines begin */
    LAYOUT_LINE = 13, /* the height of a line of text */
    LAYOUT_NEAR = 9,  /* from a lifeline to a label of its node */
    LAYOUT_FAR = 22,  /* and at least to a label of another node */
    LAYOUT_BORDER = 8,
    LAYOUT_SAMPLE = 22, /* the width of a sample in the legend */
    LAYOUT_LINES_MAX = 12,
    LAYOUT_KEYS_MAX = 20,
    LAYOUT_TEXT_MAX = MESSAGE_SAYS_MAX + VIEW_SAYS_MAX,
    LAYOUT_NONE = -1,
};

struct layout_event {
    struct scene_event scene; /* with PART_NONE if it is not drawn, and the life that its node has after it */
    char says[LAYOUT_TEXT_MAX];
    char changed[LAYOUT_TEXT_MAX]; /* by its step, in a user's node: lines. Only the step's first event has it */
    size_t sent;                   /* of an arrival: the position of its send; count: the send is not included */
    int step;                      /* NONE: it is not drawn */
};

struct layout_box {
    int left, top, right, bottom;
};

struct layout_arrow { /* a quadratic curve */
    int x1, y1, x, y, x2, y2;
};

struct layout_line {
    char text[LAYOUT_TEXT_MAX];
    const char *colour;
};

struct layout_step {  /* a step of the scene: a point, its label, and the message that arrives there */
    size_t event;     /* its first event */
    int sent;         /* the step that sent the message; NONE: no message, or its send is not drawn */
    int column, x, y; /* its point */
    bool acts;        /* its label says more than the message */
    uint8_t look, part;
    struct layout_arrow arrow;
    struct layout_line lines[LAYOUT_LINES_MAX]; /* the label: the message, what the node did, what that changed */
    int line_count, wide;
    struct layout_box box;
};

struct layout_key { /* an entry of the legend */
    char says[VIEW_SAYS_MAX];
    uint8_t part, hue, life; /* its sample: an arrow that ends in that part, or a lifeline */
    int x, row;
};

struct layout {
    struct diagram_of of;
    struct layout_event *events;
    size_t count, highlight; /* highlight: its position; count: no highlight */
    size_t folded;           /* messages */
    struct layout_step *steps;
    size_t step_count;
    struct layout_key keys[LAYOUT_KEYS_MAX];
    size_t key_count;
    char caption[256];
    uint8_t *lives;        /* [event * columns + column]: before each event */
    int clock, first, gap; /* where times end; the first lifeline; between two lifelines */
    int bottom;            /* where lifelines end */
    int width, height;
};

/* Returns how many events fit; see diagram_svg. */
size_t layout_init(struct layout *l, const struct diagram_of *of);
void layout_free(struct layout *l);
void layout_time(int64_t ns, char out[32]);

/* The first stage and the last. */
void layout_tell(struct layout *l);  /* layout_words.c */
void layout_place(struct layout *l); /* layout_labels.c */

static inline const qrt_event *layout_traced(const struct layout *l, size_t i) {
    return trace_at(l->of.trace, l->of.numbers[i]);
}
static inline bool layout_highlights(const struct layout *l, const struct layout_step *s) {
    return l->highlight < l->count && l->events[l->highlight].step == s - l->steps;
}
