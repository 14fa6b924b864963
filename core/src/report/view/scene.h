/* The scene: what every space-time diagram of a run shows, and how it is laid out, without any lengths.
 *
 *   events --scene.c--.--> layout.c, diagram.c: SVG
 *                     |--> model.c --> viewer.js -----.
 *                     '--> play/ ----> the play page --'--> drawing.js
 *
 *  - Each node or client is a column, in the order of ids. The look of its lifeline shows its `life`.
 *  - A step is one input of one node with its effects: one point on that lifeline. Steps go downwards, in order.
 *  - Each event has a `part` in its step. A message is an arrow from the step that sent it to the step that hears or
 *    misses it. Its label and what the node did are written beside the point.
 *  - Each kind of message has a `hue` (report/look.h), by the rule of find_type.
 *
 * Each drawing chooses the events that are shown, and scales columns and steps to a page, a window or a clock. */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "report/view/rerun.h"
#include "report/view/view.h"

enum scene_part {
    PART_NONE = 0,
    PART_DOES,
    PART_CRASHES,
    PART_STARTS,
    PART_SENDS,
    PART_HEARS,
    PART_MISSES,
    SCENE_PARTS
};
enum scene_life { LIFE_SAME = 0, LIFE_UP, LIFE_STANDS, LIFE_LEADS, LIFE_DOWN, LIFE_GUEST, LIFE_ASKS, SCENE_LIVES };
extern const char *const scene_parts[SCENE_PARTS], *const scene_lives[SCENE_LIVES], *const scene_looks[VIEW_LOOKS];
/* What a legend says of each life; "": nothing. */
extern const char *const scene_legend[SCENE_LIVES];
#define SCENE_LOST "lost" /* and of a message that does not arrive */
#define SCENE_TYPE_MAX 40

struct scene_event {
    struct event_words words;
    const struct rerun_message *told; /* the message's contents, or the log line; NULL: unknown */
    uint64_t step;                    /* the number of the first event of its step */
    uint64_t sent;             /* of an arrival: the number of its send; EXPLAIN_NONE: the send was not queried */
    char type[SCENE_TYPE_MAX]; /* the kind of its message; "": unknown */
    uint8_t hue, topic;
    uint8_t part;
    uint8_t life; /* from here on; GUEST: may not vote; ASKS: a client awaits an answer */
    int8_t side;  /* where its message's other end is: -1 left, 1 right; 0: no message */
};

struct scene {
    const struct trace *trace;
    const struct view_run *run;
    uint8_t *roles;        /* by node and by replica (view_replica) */
    uint64_t guests;       /* a bit for each node that may not vote */
    uint64_t followed;     /* `roles` and `guests` are the state before this event */
    uint64_t next, step;   /* the event after the last one queried; that last one's step */
    ARRAY(uint64_t) sends; /* numbers of events */
    struct lookup sends_by;
};

/* Colours, type and legend as JSON: see qrt_look. */
void scene_look(struct buffer *out);

void scene_init(struct scene *s, const struct trace *t, const struct view_run *run);
void scene_free(struct scene *s);
/* Call both in the order of the trace. Events may be skipped. */
void scene_event(struct scene *s, uint64_t number, struct scene_event *out);
uint8_t scene_life(struct scene *s, uint16_t node, uint64_t before);

static inline bool scene_is_message(uint8_t part) {
    return part >= PART_SENDS;
}
static inline bool scene_arrives(uint8_t part) {
    return part >= PART_HEARS;
}
