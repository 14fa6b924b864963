/* How far a search has got. This file alone decides whether it is complete, and says so in its headline. */
#pragma once

#include <jansson.h>

#include "check/verdicts.h"
#include "tools/explore/search/search.h"

#define IMPURE_CALL "a handler uses the real clock or a global generator"
#define ORDER_NOT_VARIED "the order of sets or tables with strings was not varied"
#define UNLIKELY_RUN "an endless run makes no progress, but it needs the same draws for ever, so its probability is 0"

struct extent {
    enum search_end end;
    unsigned cut;                                /* enum search_cut: all that it has left out */
    uint32_t depth, capacity, timeouts, repeats; /* the bounds that may be in `cut` */
    uint32_t tried;                              /* no run of up to that many steps violates a property */
    const char *shown, *open;                    /* of a search of progress: eventually_goal; else NULL */
    const char *pop;                             /* the remedy for CUT_POPS */
    const char *derived_for;                     /* see struct outcome */
    bool grown;                                  /* the bounds have grown, so `tried` holds only for some of them */
    bool class_bounds;                           /* the user has not chosen the bounds, which may be too small */
    bool floats;                                 /* a step has drawn a float, which no search can try whole */
    bool unordered;                              /* a state has a collection whose order differs between processes */
    bool no_loss, no_duplicates;                 /* liveness was checked without these faults, which the links have */
    const char *asked;                           /* see struct outcome */
    bool unlikely;                               /* an endless run makes no progress, but has the probability 0 */
    bool late_timers;                            /* timers have fired, but only after all messages had arrived */
    bool pauses;                                 /* except those of paused nodes */
};

static inline bool extent_is_complete(const struct extent *e) {
    return e->end == SEARCH_COMPLETE && !e->cut;
}
/* Adds a later pass of the same search. */
void extent_add(struct extent *e, const struct extent *later);
/* Sets the fields "outcome", "verdict", "ok", "complete" and "cut" of a report, and appends the headline. */
void headline_report(const struct extent *e, const struct verdicts *v, json_t *report, struct buffer *text);
/* Adds a caveat to the final report if its "confirmed" is false. */
void headline_confirm(json_t *report);
