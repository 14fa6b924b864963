/* A branch is one run of a session: an origin, its touches, and a cursor that simulates ahead of the page.
 *
 *   RUNNING --branch_reach finds a violation--> STOPPED --branch_go_on--> RUNNING
 *
 * Invariants
 *  1. The page has got each event up to the head exactly once, from this branch or from the one that it left.
 *  2. The copies are in the order of time, and no copy is later than the head.
 *  3. It is stopped exactly if it has a violation between `calm` and its head. With a `goal`, only that property counts. */
#pragma once

#include "base/catalog.h"
#include "play/cursor.h"

#define BRANCH_COPIES_MAX 16

struct branch {
    struct origin *origin;
    json_t *touches;
    struct cursor head;
    struct cursor copies[BRANCH_COPIES_MAX]; /* from which the past is simulated again; old ones are sparse */
    size_t copy_count;
    int64_t calm;     /* earlier violations do not stop it */
    char goal[64];    /* the name of a property, or "" */
    json_t *violated; /* see play_violations */
    int64_t number;   /* by which the page knows it */
};

/* Takes a reference to the origin and to the touches. The caller sets the head. */
struct branch *branch_new(struct origin *o, json_t *touches, int64_t calm, const char *goal);
void branch_free(struct branch *b);
/* The time of the first touch in which two lists differ; INT64_MAX: they are equal. */
int64_t branch_parting(const json_t *touches, const json_t *others);
/* The latest of `best` and the branch's cursors that a run with these touches passes by time t. */
const struct cursor *branch_nearest(const struct branch *b, const json_t *touches, int64_t t,
                                    const struct cursor *best);
qrt_status branch_keep_copy(struct branch *b, struct error *e);
/* Takes over the copies of a branch that ends, as far as both runs are the same. */
void branch_inherit(struct branch *b, struct branch *from);

/* Simulates until that time, a violation, or the end of the instant with the `most`th event. Appends the events. */
qrt_status branch_reach(struct branch *b, int64_t until, uint64_t most, struct catalog *types, struct buffer *events,
                        struct error *e);
void branch_go_on(struct branch *b);
/* Sets "t", "violated", "bad" (the violation that stops it, or null), "refused" (why, for each touch) and "failed"
 * (why its latest proposal has failed; said once). */
void branch_report(struct branch *b, json_t *answer);

/* Adds the violated properties that the list lacks: {"name","t" (at most `latest`),"rule","why","event","against"}.
 * debts: also the liveness properties of checkers. */
void play_violations(struct cluster *c, int64_t latest, bool debts, json_t *list);
