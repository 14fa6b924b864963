/* The spec of a search: the protocol, its options and the bounds. */
#pragma once

#include <jansson.h>

#include "protocol/specification.h"
#include "tools/explore/explore.h"
#include "tools/explore/liveness/progress.h"

/* A search may take several passes: for safety; for what the checkers say is owed, if a run may never come to
 * rest (rest.h); and for liveness. */
enum pass_kind { PASS_FIRST, PASS_DEBTS, PASS_PROGRESS };

struct wanted {
    struct error *e;
    const struct explore_caller *caller;
    struct own *own;                  /* own.h; NULL: the protocol is a built-in one */
    struct register_clients *clients; /* register.h; NULL: the protocol is not a register */
    bool constrained;                 /* the caller judges a constraint (constraint.h) */
    bool class_bounds;                /* the caller has given no bound, so those of the user's class apply */
    size_t search, searches;          /* which of the class's bounds apply, and how many it has */
    bool inherited, asymmetric;       /* the user has not declared its symmetry; and that does not hold */
    bool passive;                     /* the user's class has no on_propose */
    bool ordered;                     /* the order of its dicts is part of a node's state */
    bool replays;                     /* its nodes are not copied (input_logs.h) */
    bool queues;                      /* see struct nodes */
    bool strict;                      /* see struct goals */
    bool plain;    /* no reductions: they also run steps that no run within the bounds has, and one was refused */
    bool shortest; /* see shortest.h */
    int64_t since; /* stopwatch_ns of the call; a repeated search shares the budget of time */
    json_t *root;
    const struct protocol *protocol;
    void *options;
    const char *bug; /* "": no bug is on */
    uint64_t nodes, bugs;
    struct bytes proposals[EXPLORE_PROPOSALS_MAX];
    struct bounds bounds;
    bool eventually, fixed_coins; /* see struct nodes */
    bool loses_otherwise;         /* the fault model rules out `loss`, but has other faults that lose messages */
    bool reliable;                /* links neither lose nor repeat a message */
    bool may_repeat;              /* it has duplicates, and the spec sets no bound on them */
    struct goals goals;
    enum pass_kind pass;
    struct claims_heard heard; /* in earlier passes */
    uint32_t inputs, repeats;  /* 0: the default */
    bool plans;                /* see witnesses.h */
    uint16_t members[EXPLORE_NODES_MAX];
};

extern const struct option_table exploration_table;

/* Reads the JSON of qrt_explore. Errors go to w->e. Afterwards, in any case: wanted_free. */
qrt_status wanted_read(struct wanted *w, struct bytes text);
void wanted_free(struct wanted *w);
