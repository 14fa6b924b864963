/* Every order in which things may happen to a cluster, breadth first: the first violation that is met has the fewest steps.
 *
 * A state of the cluster is the place of each node (nodes.h), the account of the checkers (judge.h), what is used up of the bounds, and
 * all messages that were sent. Kept of it is a fingerprint of 128 bits and the state before it; a path is found again by its steps.
 *
 * A message stays: it may arrive at any time, again, or never. So loss needs no step of its own, nor does a node that stays down.
 *
 * A synchronous protocol is the exception, as its timers wait until no message is under way. There a message leaves the state when it
 * arrives, unless a copy stays; it is lost only if its sender or its receiver is down. */
#pragma once

#include "explore/judge.h"
#include "explore/nodes.h"

#define BOUND_MAX 9
#define BOUND_NONE 255 /* of timeouts, where the protocol has few states without a bound */

struct bounds {
    uint32_t proposals, crashes, timeouts; /* each of them happens at most so often */
    uint64_t memory;                       /* bytes */
    int64_t time_ns;                       /* 0: as long as it takes */
    bool early_timeouts;                   /* timers of a synchronous protocol do not wait for messages */
};

struct action {
    uint16_t node;
    struct input input;
};

struct step {       /* of a path */
    uint32_t place; /* of the node, before it */
    struct input input;
    uint32_t event, event_count; /* what the node then did, in nodes.events */
};

enum search_end { SEARCH_COMPLETE = 0, SEARCH_VIOLATED, SEARCH_MEMORY, SEARCH_TIME, SEARCH_INTERRUPTED };

struct search {
    struct nodes nodes;
    struct judges judges;
    struct bounds bounds;
    uint16_t node_count;
    uint16_t proposers[EXPLORE_NODES_MAX], proposer_count; /* the nodes that take proposals */
    struct fingerprint *seen; /* of each distinct state, in the order in which they were met */
    uint32_t *before;         /* the state from which each was met */
    size_t count, capacity, before_capacity;
    struct lookup places;
    uint64_t steps;              /* that were tried: each leads to a state, known or new */
    uint32_t depth;              /* most steps from the beginning that were tried in all orders */
    uint32_t last, last_account; /* the state that violates something */
    enum search_end end;
    uint64_t memory; /* bytes that it took, roughly */
};

void search_run(struct search *s);
void search_free(struct search *s);
/* The steps to that state; free() it. */
struct step *search_path(struct search *s, uint32_t state, size_t *count);
