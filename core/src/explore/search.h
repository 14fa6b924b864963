/* Every order in which things may happen to a cluster (system.h), breadth first: the first violation that is met has the fewest steps.
 *
 * Kept of a state is a fingerprint of 128 bits and the state before it; a path is found again by its steps. */
#pragma once

#include "explore/system.h"

enum search_end { SEARCH_COMPLETE = 0, SEARCH_VIOLATED, SEARCH_MEMORY, SEARCH_TIME, SEARCH_INTERRUPTED };

struct search {
    struct system system;
    struct fingerprint *seen; /* of each distinct state, in the order in which they were met */
    uint32_t *before;         /* the state from which each was met */
    size_t count, capacity, before_capacity;
    struct lookup places;
    uint64_t steps;              /* that were tried: each leads to a state, known or new */
    uint32_t depth;              /* most steps from the beginning that were tried in all orders */
    uint32_t last, last_account; /* the state that violates something */
    enum search_end end;
    uint64_t memory; /* bytes that it took, roughly */
    /* NULL, or asked whenever the budgets are, on the thread that called search_run. False interrupts the search. */
    bool (*goes_on)(void *context, uint64_t distinct, uint32_t depth);
    /* NULL, or asked of each new state, on that thread too: whether its nodes, by their places, violate a property of the caller's. */
    bool (*violates)(void *context, const struct nodes *n, const uint32_t *places);
    void *context;
};

void search_run(struct search *s);
void search_free(struct search *s);
/* The steps to that state; free() it. */
struct step *search_path(struct search *s, uint32_t state, size_t *count);
