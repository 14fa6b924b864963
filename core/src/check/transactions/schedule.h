/* A search for an order of transactions. Internal to check/transactions.
 *
 * Reads do not show the whole order of versions, so a history can have no cycle and yet no order: every way to order its
 * writes closes a different cycle. Deciding that is NP-complete (Papadimitriou 1979), so the search has a limit of
 * work. */
#pragma once

#include "check/transactions/found.h"

struct schedule;

struct schedule_task {
    const uint32_t
        *members; /* committed transactions, in order of invocation; the others are as if they did not exist */
    uint32_t count;
    bool inferred; /* the edges of inferred.c count */
    /* Writers must also commit in the order of real time. Most stores do, and then the search is short. But if there is
     * no such order, the level may still hold. */
    bool punctual;
};

/* The level is snapshot isolation or more, and the graph has no anomaly of it. */
struct schedule *schedule_open(const struct transactions *t, const struct graph *g, enum isolation level);
void schedule_close(struct schedule *s);
/* Ok: it has found an order. Violated: there is no order. Unknown: *work, which it counts down, is spent. */
enum verdict schedule_search(struct schedule *s, const struct schedule_task *task, int64_t *work);
