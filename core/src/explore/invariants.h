/* A user's invariants: functions of the states of all nodes. Each combination of states is judged once.
 *
 * A search takes states that differ only in the order of a dict for one (input_logs.h), but an invariant may tell them
 * apart. So after the search, the invariants are shown the other orders. If that changes a verdict, the search begins
 * again with the order as part of the state. */
#pragma once

#include <jansson.h>

#include "explore/explore.h"
#include "explore/input_logs.h"

#define INVARIANTS_HOLD SIZE_MAX

struct combination {
    uint32_t of[EXPLORE_NODES_MAX]; /* by id - 1: the number of a state + 1; 0: it is down, or Byzantine */
};

struct invariants {
    const struct explore_caller *caller;
    const json_t *names;
    struct input_logs *logs;
    struct combination *judged; /* of states, in the order of the search */
    size_t count, capacity;
    struct lookup judged_by;
    size_t violated; /* by the last of `judged`; or INVARIANTS_HOLD */
    bool sampled;    /* there were too many combinations of orders to show all */
};

/* Sets v->violated, and appends the reason. Nothing is judged while no honest node runs. */
bool invariants_violated(struct invariants *v, const struct combination *states, struct buffer *why);
/* Whether another order of dicts changes a verdict so far. If `goes_on` returns false, the result means nothing. */
bool invariants_need_order(struct invariants *v, bool (*goes_on)(void *context), void *context);
uint64_t invariants_memory(const struct invariants *v);
void invariants_free(struct invariants *v);
