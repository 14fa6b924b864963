/* A user's claims (protocol/specification.h) in a search. Each combination of the nodes' states is judged once.
 *
 * A search takes states that differ only in the order of a dict for one (input_logs.h), but a claim may tell them
 * apart. So after the search, the claims are shown the other orders. If that changes a verdict, the search begins
 * again with the order as part of the state. */
#pragma once

#include "explore/input_logs.h"
#include "protocol/specification.h"

struct combination {
    uint32_t of[EXPLORE_NODES_MAX]; /* by id - 1: the number of a state + 1; 0: it is down, or Byzantine */
};

struct invariants {
    const struct specification *of; /* NULL: nothing is claimed */
    uint64_t wanted;                /* the claims that this search judges, besides `sometimes` */
    struct input_logs *logs;
    struct judged_state {
        struct combination states;
        uint64_t unmet, violated;
    } * judged; /* in the order of the search */
    size_t count, capacity;
    struct lookup judged_by;
    uint64_t violated;             /* by the states that were judged last */
    struct claims_heard heard;     /* also in earlier passes */
    struct buffer why[CLAIMS_MAX]; /* of those that are violated */
    bool sampled;                  /* there were too many combinations of orders to show all */
};

/* Returns the wanted claims that are false, and sets v->violated. Nothing is judged while no honest node runs. */
uint64_t invariants_judge(struct invariants *v, const struct combination *states);
/* Returns the `eventually` that are false. No verdict and no `sometimes` changes. */
uint64_t invariants_peek(struct invariants *v, const struct combination *states);
/* Makes every claim violated that is false in these states, because they recur for ever. */
void invariants_recur(struct invariants *v, const struct combination *states);
/* Whether another order of dicts changes a verdict so far. If `goes_on` returns false, the result means nothing. */
bool invariants_need_order(struct invariants *v, bool (*goes_on)(void *context), void *context);
uint64_t invariants_memory(const struct invariants *v);
void invariants_free(struct invariants *v);
