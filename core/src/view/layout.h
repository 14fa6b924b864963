/* The scene (scene.h), scaled to a page or a slide. See diagram.h. Lengths are pixels at font size 10. */
#pragma once

#include "view/diagram.h"
#include "view/scene.h"

enum {
    LAYOUT_TOP = 44,
    LAYOUT_ROW = 15,
    LAYOUT_FIRST = 100, /* the first lifeline */
    LAYOUT_CLOCK = 66,  /* where times end */
    LAYOUT_TIP = 15,    /* from a lifeline to the name of the message that arrives */
    LAYOUT_OWN = 9,     /* from a lifeline to the label of what the node did */
    LAYOUT_NONE = -1,
};

struct layout_label { /* of an event */
    char says[MESSAGE_SAYS_MAX + VIEW_SAYS_MAX];
    char changed[VIEW_SAYS_MAX]; /* by its step, in a user's node; only the step's first event has it */
    size_t message;              /* of a lost message: bytes of `says` before the reason */
    size_t sent;                 /* of an arrival: the position of its send; count: the send is not included */
    uint64_t step;
    uint8_t part, look;
    uint8_t life; /* of its node, after it */
    int8_t side;
};

struct layout_step {    /* a step of the scene: one mark and its texts. A step whose texts need several rows is split */
    size_t event;       /* its first event */
    int sent;           /* the step that sent the arriving message; NONE: no message, or its send is not drawn */
    int column, x, y;   /* its mark */
    int side;           /* where the message comes from: -1 left, 1 right; 0: no message */
    int name_x, own_x;  /* left ends of the texts */
    int left, right;    /* the extent of its mark and texts */
    uint8_t look, part; /* that of its first event */
    char name[MESSAGE_SAYS_MAX + VIEW_SAYS_MAX], own[4 * VIEW_SAYS_MAX];
};

struct layout {
    struct diagram_of of;
    qrt_event *events;
    size_t count, highlight; /* highlight: its position; count: no highlight */
    struct layout_label *labels;
    int *step; /* of each event; NONE: it is not drawn */
    struct layout_step *steps;
    size_t step_count;
    uint8_t *lives;         /* of each column, before the first event */
    int width, height, gap; /* of the picture, and between two lifelines */
    int scale;              /* tenths */
};

/* Returns how many events fit; see diagram_svg. */
size_t layout_init(struct layout *l, const struct diagram_of *of);
void layout_free(struct layout *l);
int layout_text(const char *text); /* its width */
int layout_column(const struct layout *l, uint16_t node);
