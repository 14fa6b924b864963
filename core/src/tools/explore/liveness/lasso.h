/* Fair endless runs in a graph of states. Nothing here knows of protocols.
 *
 * A duty is a number above 0. A state owes duties, and a step does duties. A run is weakly fair unless, from some point
 * on, all its states owe a duty that none of its steps does. A run may end in a state that owes nothing.
 *
 *   entries of a state   | OWES 7 | OWES 9 | to state 4, does 7 | ALSO 9 | to state 5, does 0 | ...
 *
 * A lasso is a path from state 0, and then a cycle that repeats for ever.
 *
 * A step that draws has an entry for each outcome. Whoever orders the steps does not choose the outcome, so a run that
 * needs certain outcomes for ever has the probability 0. Such a lasso is the result only if there is no other. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/array.h"

#define EDGE_OWES UINT32_MAX       /* no step: the state owes the duty. Each duty is listed once */
#define EDGE_ALSO (UINT32_MAX - 1) /* no step: the step before it also does this duty */
#define TOSS_CUT UINT32_MAX
#define LASSO_STATE_BYTES 32u /* what lasso_find takes for each state */

struct edge {
    uint32_t to, duty;
};

struct vertex {
    uint32_t first, count; /* its entries, in `edges` */
    bool waits;            /* no run should stay in such states. False while its entries are not known */
    bool known;            /* its entries are known, with all that it owes */
    bool unmet;            /* no run should pass such states again and again, or end in one */
    bool cut;              /* some of its steps are left out, or all */
};

struct toss { /* an entry of a step that draws */
    uint32_t state;
    uint32_t step;    /* a number that all outcomes of the step have, and no other step of the state */
    uint32_t outcome; /* several entries may have the same one: then the run can choose among them */
    uint32_t edge;    /* its place in `edges`; TOSS_CUT: it is left out */
};

struct graph {
    ARRAY(struct vertex) vertices;
    ARRAY(struct edge) edges;
    ARRAY(struct toss) tosses; /* those of one state are together, sorted by step and outcome */
    uint32_t duties;           /* all are below this */
    uint32_t once;             /* not 0: a step with this duty is in no cycle */
};

struct lasso {
    ARRAY(uint32_t) edges; /* its steps, by their places in the graph's `edges`; free() it */
    size_t stem;           /* the number of steps before the cycle. If it equals `count`, the run ends there */
    uint32_t depth;        /* the most steps that any state is away from state 0 */
    bool unlikely;         /* it has the probability 0, as have all others */
};

/* Whether a fair run stays in waiting states for ever. Then `found` is the one with the shortest stem. `goes_on` is
 * asked now and then; if it returns false, the result is false and means nothing. */
bool lasso_find(const struct graph *g, bool (*goes_on)(void *context), void *context, struct lasso *found);
/* The same for a fair run that passes an unmet state again and again. Its cycle begins in that state. */
bool lasso_find_unmet(const struct graph *g, bool (*goes_on)(void *context), void *context, struct lasso *found);
/* The same for a fair run that passes an unmet state, and stays in waiting states from there on. A state that is cut may
 * wait here. *open: a run could do that, as far as it goes before it is cut. */
bool lasso_find_after(const struct graph *g, bool (*goes_on)(void *context), void *context, struct lasso *found,
                      bool *open);
/* The fewest steps to that state, without a cycle. */
void lasso_to(const struct graph *g, uint32_t state, struct lasso *found);
