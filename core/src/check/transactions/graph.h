/* The dependency graph: which transaction comes before which, and why. Internal to check/transactions.
 *
 * The nodes are the transactions and the links of chains. A chain stands for edges to many transactions, so that the
 * graph's size is linear in the history, not quadratic. A transaction that points to a link comes before the
 * transactions of that link and of all later links.
 *
 *   T1 --> [link] --> [link] --> [link]         T1 comes before T5, T6 and T8
 *             |          |          |
 *             v          v          v
 *             T5         T6         T8 */
#pragma once

#include "base/array.h"
#include "check/transactions/read.h"

enum relation {
    WRITE_WRITE = 1, /* the later one wrote the next version */
    WRITE_READ = 2,  /* the later one read the version */
    READ_WRITE = 4,  /* the earlier one did not see the version */
    REAL_TIME = 8,   /* the earlier one had ended before the later one began */
    SEEN_WRITE = 16, /* as WRITE_WRITE and READ_WRITE, where a third transaction shows the order of the versions: */
    SEEN_MISS = 32,  /* by seeing another write of the earlier writer; */
    LATE_WRITE = 64, /* or where sessions or real time show it. See inferred.c */
    LATE_MISS = 128,
    SESSION = 256, /* one client ran both, in this order */
};

struct edge {
    uint32_t to;      /* a node */
    uint32_t version; /* the version that `relation` is about; NONE: real time, or the link has it */
    uint16_t relation;
};

struct link {
    uint32_t transaction, next; /* next: a node; NONE at the end of the chain */
    uint32_t version;
};

struct graph {
    uint32_t transactions; /* nodes from here on are links */
    ARRAY(struct link) links;
    /* Before graph_finish: the source of each edge. After it: the first edge of each transaction, then the edge
     * count. */
    ARRAY(uint32_t) from;
    ARRAY(struct edge) edges;
};

void graph_add(struct graph *g, uint32_t from, uint32_t to, enum relation relation, uint32_t version);
/* Adds a link that precedes `next`, and returns its node. */
uint32_t graph_link(struct graph *g, uint32_t transaction, uint32_t version, uint32_t next);
/* Adds real time: a transaction comes before all that began after it had ended. */
void graph_add_time(struct graph *g, const struct transactions *t);
/* Adds an edge to each transaction from its client's last ok transaction. */
void graph_add_sessions(struct graph *g, const struct transactions *t);
/* The first transaction that began before its client's last ok transaction had ended, or NONE. */
uint32_t sessions_overlap(const struct transactions *t);
/* Sorts the edges by source. Nothing may be added afterwards. */
void graph_finish(struct graph *g);
void graph_free(struct graph *g);

static inline struct link *graph_link_at(const struct graph *g, uint32_t node) {
    return node >= g->transactions ? &g->links.at[node - g->transactions] : NULL;
}
