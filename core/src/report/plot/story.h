/* The story of a short run: the calls of its clients, the values of its replicas, its locks, and the messages that
 * matter. It is drawn as the figures of a textbook are, on an axis that has only the order of its events.
 *
 *   history, watched.h --story_calls.c---> calls ---.
 *   watched.h ----------story_values.c--> lanes ----+--story_axis.c--> warp --story_layout.c--> the JSON of lanes.h
 *   trace --------------story_arrows.c--> arrows ---'
 *
 * Invariants
 *  1. Each value in a lane is one that the replica had at that time. Each arrow is a message of the trace.
 *  2. Equal values have the same colour, in calls and in lanes. */
#pragma once

#include "report/plot/lanes.h"
#include "report/plot/watched.h"

enum { CALLS_MAX = 30, ARROWS_MAX = 2 * CALLS_MAX, LOCKS_MAX = 4, SIBLINGS_MAX = 4 };
#define STORY_TAIL (1 + 1e-7) /* times the end of the axis: the end of the room for the last labels */

struct story_call {
    uint16_t client;
    double start, end;                                   /* what is ongoing ends after the axis */
    uint64_t first, last;                                /* its events; NO_EVENT: not recorded, or it has not ended */
    const char *asks[PIECE_TEXTS], *answer[PIECE_TEXTS]; /* the longest first */
    const struct piece_kind *values[SIBLINGS_MAX];       /* that it writes or reads */
    size_t value_count;
    bool writes, fails;
};

struct story_arrow {
    uint64_t sent, ended; /* its events */
    double start, end;
    uint16_t from, to;
    bool lost;
    const char *name; /* NULL: the lanes say what it carries */
};

struct story {
    const struct plot_source *source;
    const struct axis *axis;
    struct lane_words *words;
    struct bytes key;
    bool one_key, has_values; /* has_values: the states of the lanes are values */
    bool transacts;           /* the run is one of a commit protocol */
    struct story_call calls[CALLS_MAX];
    struct story_arrow arrows[ARROWS_MAX];
    struct story_lock {
        const char *name;
        struct lane lane;
    } locks[LOCKS_MAX];
    size_t call_count, arrow_count, lock_count;
    size_t siblings;   /* the most that a lane stacks */
    const char *omits; /* a note; may be NULL */
};

/* Whether the operation is drawn in its client's lane. */
static inline bool story_has(const struct history_operation *op) {
    return op->function != HISTORY_PROPOSE;
}

/* ---- story.c ---- */

/* False: the run has no story. Otherwise the lanes may now show values. Free it in any case. */
bool story_read(const struct plot_source *s, const struct axis *a, struct lanes *all, struct story *out);
void story_free(struct story *t);
/* The time of a recorded event. Messages that are delivered by hand arrive in one instant, so each further arrival of
 * an instant counts as a little later. That does not hold for transactions, whose lanes have the plain times. */
double story_time(const struct story *t, uint64_t event);
const char *story_text(const struct story *t, struct bytes text);                /* short, and safe to display */
const struct piece_kind *story_value(const struct story *t, struct bytes value); /* its name is "x = old" */
void story_omit(struct story *t, const char *what);

/* ---- each fills its part ---- */

void story_read_calls(struct story *t);
void story_read_values(struct story *t, struct lanes *all);
void story_read_locks(struct story *t);
void story_read_arrows(struct story *t);
