/* Searches all orders of a cluster's steps (system.h), breadth first. So the first violation that it finds has the
 * fewest steps; but see shortest.h. One attempt, from the first state on, is a walk.
 *
 * For each state it keeps a fingerprint of 128 bits and the predecessor (seen.h).
 *
 * The search takes the frontier (frontier.h) in rounds of several blocks:
 *
 *   1. All threads try the steps of these states, and drop those that lead to known states. Each uses a frozen copy of
 *      the system, which only reads the steps that were computed before (nodes.h, judge.h). A state that needs any other
 *      step is left undone.
 *   2. The calling thread goes through the blocks in their order, and tries the steps of the undone states.
 *   3. It enters the new states. Unless that changes the system, the other threads begin the next round meanwhile.
 *
 * So a protocol's code runs on the calling thread only. Every change happens in the order of the frontier, and the
 * result is the same for any number of threads.
 *
 * For this, system_actions and reduce_take must write to no memory that a frozen copy shares with its original.
 *
 * The memory that is counted is that of the tables and the frontier, with an estimate for a node's state. The
 * result's `memory` is its peak, and `kept` is without the frontier. */
#pragma once

#include "tools/explore/model/system.h"
#include "tools/explore/reduce/reduce.h"
#include "tools/explore/search/seen.h"

enum search_end { SEARCH_COMPLETE = 0, SEARCH_VIOLATED, SEARCH_MEMORY, SEARCH_TIME, SEARCH_INTERRUPTED };

enum search_cut { /* what a search has left out; headline.c has the words */
                  CUT_DEPTH = 1,
                  CUT_CONSTRAINT = 2,
                  CUT_CAPACITY = 4,
                  CUT_TIMEOUTS = 8,
                  CUT_REPEATS = 16,
                  CUT_ORDERS = 32,
                  CUT_DRAWS = 64,
                  CUT_HELD = 128,
                  CUT_GROWTH_TIME = 256,
                  CUT_GROWTH_MEMORY = 512,
                  CUT_LIVENESS = 1024,
                  CUT_POPS = 2048,
                  CUT_IMPURE = 4096,
};

enum space_step { SPACE_IDLE, SPACE_MOVED, SPACE_VIOLATED };

/* States and steps that are given directly, without a protocol. Any thread may call these functions. */
struct space {
    void (*begin)(const struct space *m, struct words *first);
    size_t (*actions)(const struct space *m, const uint32_t *state, size_t count); /* how many there are */
    enum space_step (*take)(const struct space *m, const uint32_t *state, size_t count, size_t action,
                            struct words *to);
};

struct longer_run {    /* a counterexample that may not be a shortest one */
    struct step *path; /* NULL: there is no such run */
    size_t count;
    enum search_end limit; /* what has ended the search for a shorter one */
};

struct search {
    struct system system;
    const struct space *space; /* not NULL: this is searched, and only the system's bounds are used */
    struct seen seen;
    size_t count;                /* distinct states */
    size_t within;               /* those of them that neither the constraint nor the capacity has cut off */
    uint64_t waiting;            /* with `eventually`: states in which a node or a proposal waits */
    uint64_t steps;              /* that were tried: each leads to a state, known or new */
    uint32_t depth;              /* most steps from the beginning that were tried in all orders */
    uint32_t last, last_account; /* the state that violates something */
    bool by_step;                /* instead, a step from that state does, */
    struct fingerprint after;    /* which leads to this one */
    enum search_end end;
    unsigned cut;                  /* enum search_cut: the bounds that kept the steps of some state from being tried */
    bool pooled;                   /* the states are pools (pools.h) */
    struct reductions *reductions; /* NULL: they are off */
    uint32_t proved;               /* with them: the greatest `depth` at which a walk had proved its forgetting */
    size_t patience;     /* a walk whose proof has failed goes on until it has that many states, to learn more */
    uint32_t length_max; /* not 0: a run of that length violates a property, and a shortest one is sought */
    struct longer_run longer;
    struct at_bound {
        size_t proposals, timeouts, crashes;
    } at_bound;            /* the states that a lower bound would leave out */
    bool has_evidence;     /* in this walk, a checker had something to check */
    uint64_t all_steps;    /* of all walks */
    uint64_t effort_max;   /* not 0: a greater search_effort ends the search with SEARCH_TIME */
    int64_t since;         /* stopwatch_ns of the first search_run */
    uint64_t memory, kept; /* the most bytes that it took; the same without the frontier */
    /* Optional. Called with each check of the budgets, on the thread that called search_run. False interrupts the
     * search. */
    bool (*goes_on)(void *context, uint64_t distinct, uint32_t depth);
    /* Optional. Called for each new state, on the same thread: whether its nodes violate a property of the caller's. */
    bool (*violates)(void *context, const struct nodes *n, const uint32_t *places);
    /* Optional, likewise: whether the nodes meet the caller's constraint. */
    bool (*admits)(void *context, const struct nodes *n, const uint32_t *places);
    /* Optional, for each step that is tried: whether it violates a property. Then the search uses one thread. */
    bool (*step_violates)(void *context, const struct nodes *n, const uint32_t *before, const uint32_t *after);
    void *context;
};

/* Whether the steps of a state are to be tried, as far as the constraint and the capacity of links go. */
bool search_follows(struct search *s, const uint32_t *state, size_t count);
void search_run(struct search *s);
/* The work so far, in steps. A reaction counts as many. */
uint64_t search_effort(const struct search *s);
bool search_is_late(const struct search *s);
void search_free(struct search *s);
/* Whether the state violates a property. */
bool search_violates(struct search *s, const uint32_t *state, size_t count);
/* All images of a state have one fingerprint. system: that of the search, or a frozen copy. */
struct fingerprint search_print(const struct search *s, struct system *system, struct words *state);
