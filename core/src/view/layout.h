/* The scene (scene.h), scaled to a page or a slide. See diagram.h. Lengths are pixels of a font of 10. */
#pragma once

#include "view/diagram.h"
#include "view/scene.h"

enum {
    LAYOUT_TOP = 44,
    LAYOUT_ROW = 15,
    LAYOUT_FIRST = 100, /* the first lifeline */
    LAYOUT_CLOCK = 66,  /* where times end */
    LAYOUT_TIP = 15,    /* from a lifeline to the name of the message that arrives */
    LAYOUT_OWN = 9,     /* and to what the node did */
    LAYOUT_NONE = -1,
};

struct layout_label { /* of an event */
    char says[MESSAGE_SAYS_MAX + VIEW_SAYS_MAX];
    size_t message; /* of one that was lost: bytes before the reason */
    size_t sent;    /* of one that arrives: the position of its sending; count: it is not among them */
    uint64_t step;
    uint8_t part, look;
    uint8_t life; /* of its node, after it */
    int8_t side;
};

struct
    layout_step { /* of the scene: one mark, and the texts beside it. One whose words need more than a row becomes several */
    size_t event;     /* the first of them */
    int sent;         /* the step that sent the message which arrives here; NONE: it is not drawn, or no message does */
    int column, x, y; /* its mark */
    int side;         /* from where the message comes: -1 the left, 1 the right; 0: there is none */
    int name_x, own_x;  /* left ends of the texts */
    int left, right;    /* of all that stands there */
    uint8_t look, part; /* that of its first event */
    char name[MESSAGE_SAYS_MAX + VIEW_SAYS_MAX], own[4 * VIEW_SAYS_MAX];
};

struct layout {
    struct diagram_of of;
    qrt_event *events;
    size_t count, highlight; /* its position; count: none */
    struct layout_label *labels;
    int *step; /* of each event; NONE: it is not drawn */
    struct layout_step *steps;
    size_t step_count;
    uint8_t *lives;         /* of each column, before the first event */
    int width, height, gap; /* of the picture, and between two lifelines */
    int scale;              /* tenths */
};

/* How many events have room; see diagram_svg. */
size_t layout_init(struct layout *l, const struct diagram_of *of);
void layout_free(struct layout *l);
int layout_text(const char *text); /* how wide it is */
int layout_column(const struct layout *l, uint16_t node);
