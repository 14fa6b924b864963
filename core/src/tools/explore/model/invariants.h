/* A user's claims (protocol/specification.h) and constraint in a search. Each is asked once for each combination of the
 * nodes' states, or for each pair of them. While no honest node runs, only the second functions of `leads_to` are
 * asked.
 *
 * A search takes states that differ only in the order of a dict for one (input_logs.h), but these functions may tell
 * them apart. So after the search, they are asked again with the other orders. If all answers stay, they are those for
 * the orders that runs have. Otherwise none of them counts, and the search begins again with the order as part of the
 * state. It also does so for claims of steps, if a step changes nothing but an order. */
#pragma once

#include "base/array.h"
#include "check/verdicts.h"
#include "protocol/specification.h"
#include "tools/explore/model/input_logs.h"

struct wanted;

struct combination {
    uint32_t of[EXPLORE_NODES_MAX]; /* by id - 1: the number of a state + 1; 0: it is down, or Byzantine */
};

struct judged_state {
    struct combination states;
    bool judged;           /* the claims of states were asked, and no claim is violated */
    bool constrained;      /* the constraint was asked */
    uint8_t admitted;      /* its enum claim_answer */
    bool counts;           /* a verdict or a `sometimes` rests on this state */
    uint64_t others_shown; /* how many other orders it had when invariants_need_order last saw it */
    uint64_t asked, unmet; /* claims */
};

struct judged_step {
    struct combination before;
    uint32_t after; /* the state that replaces one of them, + 1 */
};

struct invariants {
    const struct specification *of; /* NULL: nothing is claimed */
    uint64_t wanted;                /* the claims that this search judges, besides `sometimes` */
    struct input_logs *logs;
    const struct wanted *constraint;   /* NULL: no constraint */
    ARRAY(struct judged_state) judged; /* in the order of the search */
    ARRAY(struct judged_step) steps;
    struct lookup judged_by, steps_by;
    uint64_t evidence[CLAIMS_MAX]; /* how often each was asked; of a CLAIM_WHEN: how often it was true */
    uint64_t violated;
    uint64_t by_identity;          /* claims of steps that tell a node from its copy; they are asked no more */
    bool by_step;                  /* the last of `steps` has violated them */
    bool sampled;                  /* there were too many combinations of orders to show all */
    struct claims_heard heard;     /* also in earlier passes */
    struct buffer why[CLAIMS_MAX]; /* of those that are violated */
};

/* The answer of the constraint. It is CLAIM_FAILED only with may_fail. */
enum claim_answer invariants_admit(struct invariants *v, const struct combination *states, bool may_fail);
/* Both set v->violated, and return whether something is. */
bool invariants_violated(struct invariants *v, const struct combination *states);
bool invariants_step_violated(struct invariants *v, const struct combination *before, const struct combination *after);
/* Returns the functions of `eventually` and `leads_to` that are false. No verdict and no `sometimes` changes. */
uint64_t invariants_peek(struct invariants *v, const struct combination *states);
/* Violates those of these claims that are false in these states, because they recur for ever. */
void invariants_recur(struct invariants *v, const struct combination *states, uint64_t claims);
/* Whether another order of dicts changes an answer. If `goes_on` returns false, the result means nothing. */
bool invariants_need_order(struct invariants *v, bool (*goes_on)(void *context), void *context);
/* Puts the claims that are listed or violated. cut: those that are open where a bound has cut a run off. */
void invariants_verdicts(const struct invariants *v, uint64_t listed, uint64_t cut, struct verdicts *out);
uint64_t invariants_memory(const struct invariants *v);
void invariants_free(struct invariants *v);
