/* A first pass over the keys of a long history, on all processors. It looks only for legal orders, with work in
 * proportion to a key's operations. It ends at the first key for which it finds none: linear.c checks that key and the
 * later ones, and explains violations. Internal to check/linear.
 *
 * Invariants
 *  1. Lanes take parts in their order, and finish every part before the first one that fails.
 *  2. What a part may use, in work and in memory, does not depend on the number of lanes.
 * So the result is the same for any number of processors. */
#pragma once

#include "check/linear/keys.h"

struct lanes_result {
    size_t passed;                       /* the parts before this one have a legal order */
    size_t states;                       /* of their searches */
    size_t largest, *order, order_count; /* the first of the largest of them, and its order; the caller frees that */
};

struct lanes;

/* NULL: the history is too short for it, has one key, or has no known initial value. The arguments outlive it.
 * memory: the budget of the whole check. */
struct lanes *lanes_new(const struct history *h, const size_t *numbers, const struct part *parts, size_t count,
                        const struct linear_options *options, size_t memory);
/* Works for about that long; true when the pass is over. No thread runs between two calls. */
bool lanes_step(struct lanes *all, int64_t slice_ns);
/* Frees it, also before the pass is over. */
struct lanes_result lanes_end(struct lanes *all);
