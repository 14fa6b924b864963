/* The scene: what every space-time diagram of a run shows, and how it is laid out, without any lengths.
 *
 *   events --scene.c--.--> layout.c, diagram.c: SVG
 *                     |--> model.c --> viewer.js -----.
 *                     '--> tell.c ---> the play page --'--> drawing.js
 *
 *  - A node or a client is a column; columns are in the order of their ids. Its lifeline looks like its `life`.
 *  - A step is one input of one node and what came of it: one point of that lifeline. Steps go downwards, in their order.
 *  - Each event has a `part` in its step. A message is an arrow from the step that sent it to the one that hears or misses it,
 *    where its words stand on its `side`. What the node did stands beside the point.
 *
 * Each drawing chooses the events that are shown, and scales columns and steps to a page, a window or a clock. */
#pragma once

#include "base/lookup.h"
#include "view/rerun.h"
#include "view/view.h"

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

struct scene_event {
    struct event_words words;
    const struct rerun_message *told; /* the message in its own words; NULL: nobody knows them */
    uint64_t step;                    /* the number of the first event of its step */
    uint64_t sent; /* of a message that arrives, the number of its sending; EXPLAIN_NONE: that was not asked for */
    uint8_t part;
    uint8_t life; /* from here on. A guest may not vote; a client asks until it is answered */
    int8_t side;  /* of the other end of its message: -1 the left, 1 the right; 0: it has none */
};

struct scene {
    const struct trace *trace;
    const struct view_run *run;
    uint8_t *roles;      /* by node and by replica (view_replica), */
    uint64_t guests;     /* and a bit each, */
    uint64_t followed;   /* before this event */
    uint64_t next, step; /* after the event that was asked for last, and its step */
    uint64_t *sends;     /* numbers of events */
    size_t send_count, send_capacity;
    struct lookup sends_by;
};

void scene_init(struct scene *s, const struct trace *t, const struct view_run *run);
void scene_free(struct scene *s);
/* Both are asked in the order of the trace; events may be left out. */
void scene_event(struct scene *s, uint64_t number, struct scene_event *out);
uint8_t scene_life(struct scene *s, uint16_t node, uint64_t before);

static inline bool scene_is_message(uint8_t part) {
    return part >= PART_SENDS;
}
static inline bool scene_arrives(uint8_t part) {
    return part >= PART_HEARS;
}
