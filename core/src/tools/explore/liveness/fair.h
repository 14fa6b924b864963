/* The graph of a cluster's states (system.h), with the duties of a fair run (lasso.h). Each state is in its normal form
 * (forms.h).
 *
 * The graph may be endless even so, because one node or message can lag by any number of rounds. So the states with the
 * least backlog come first.
 *
 *   a queue   | number of words | number of the state | words | ... | */
#pragma once

#include "base/array.h"
#include "tools/explore/liveness/forms.h"
#include "tools/explore/liveness/lasso.h"
#include "tools/explore/liveness/progress.h"
#include "tools/explore/liveness/repeats.h"

struct met {
    struct fingerprint print; /* of the state's normal form */
    uint64_t unmet;           /* the user's goals that are false in it, as a set of claims */
    uint32_t upsets;          /* the fewest on a known way to it. With goals.limited: the fewest timeouts */
    uint32_t depth, parent;   /* of the first way to it */
    bool expanded, late;      /* late: it is in fair.late */
    bool waits;               /* for a decision; with goals.debts: something is owed */
};

struct backlog { /* the states whose steps are not tried yet */
    struct words queue;
    size_t head;
};

struct fair {
    struct system *system;
    const struct goals *goals;
    struct forms forms;
    struct repeats repeats;
    struct graph graph;
    ARRAY(struct met) met; /* by the numbers of the graph */
    struct lookup met_by;
    ARRAY(struct backlog) backlogs;
    size_t backlog_least;
    struct words late; /* a queue of the states that were met after too many timeouts */
    struct words now, to, normal;
    uint32_t number; /* of `now` */
    struct actions actions;
};

/* Meets the first state. */
void fair_begin(struct fair *f, struct system *s, const struct goals *goals);
void fair_free(struct fair *f);
uint64_t fair_memory(const struct fair *f);
/* Makes the next state that is not expanded f->now; false: no state is left. */
bool fair_next(struct fair *f);
/* The same for the states that no way reaches within the bound on timeouts. *at begins at 0. */
bool fair_next_late(struct fair *f, size_t *at);
/* Makes the steps of f->now f->actions. */
void fair_list(struct fair *f, bool skips_timers);
/* Adds a step of f->now for each of f->actions. owes: also its duties. */
void fair_expand(struct fair *f, bool owes);
/* Makes f->to the state after that step of f->now. */
void fair_take(struct fair *f, const struct action *a);
/* Makes the first state f->now. */
void fair_rewind(struct fair *f);
/* Takes that step from f->now, and advances f->now. */
struct step fair_follow(struct fair *f, const struct edge *e);
/* Of f->now; 0 if nothing in it has a round. */
uint64_t fair_round(struct fair *f);

static inline const struct place *fair_place(const struct fair *f, uint16_t node) {
    return &f->system->nodes.places.at[f->now.at[node - 1]];
}
