/* See graph.h. */
#include "check/transactions/graph.h"

#include <stdlib.h>

#include "record/history/callers.h"

void graph_add(struct graph *g, uint32_t from, uint32_t to, enum relation relation, uint32_t version) {
    array_push(&g->from, from);
    array_push(&g->edges, (struct edge){to, version, (uint16_t)relation});
}

uint32_t graph_link(struct graph *g, uint32_t transaction, uint32_t version, uint32_t next) {
    return g->transactions + (uint32_t)array_push(&g->links, (struct link){transaction, next, version});
}

/* How many transactions began before that position. */
static uint32_t begun_before(const struct transactions *t, uint64_t position) {
    uint32_t low = 0, high = (uint32_t)t->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (operation_of(t, middle)->invoke_order < position)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Connects each transaction to its client's last ok transaction, unless g is NULL. Returns the first transaction that
 * overlaps that one, or NONE. With REAL_TIME only equal times need an edge: the chain leaves them unordered. */
static uint32_t clients_walk(struct graph *g, const struct transactions *t, enum relation relation) {
    struct callers callers = {0};
    uint32_t overlap = NONE;
    for (uint32_t i = 0; i < t->count; i++) {
        const struct history_operation *op = operation_of(t, i);
        if (!is_possible(t, i)) continue;
        size_t *last = &callers_at(&callers, op->process)->last;
        if (*last != SIZE_MAX) {
            bool follows = history_follows(operation_of(t, (uint32_t)*last), op);
            if (!follows && overlap == NONE) overlap = i;
            if (g && follows && (relation == SESSION || op->flags & HISTORY_AFTER))
                graph_add(g, (uint32_t)*last, i, relation, NONE);
        }
        if (op->outcome == HISTORY_OK) *last = i;
    }
    callers_free(&callers);
    return overlap;
}

void graph_add_sessions(struct graph *g, const struct transactions *t) {
    clients_walk(g, t, SESSION);
}

uint32_t sessions_overlap(const struct transactions *t) {
    return clients_walk(NULL, t, SESSION);
}

void graph_add_time(struct graph *g, const struct transactions *t) {
    uint32_t next = NONE, count = (uint32_t)t->count;
    for (uint32_t i = count; i-- > 0;) next = graph_link(g, i, NONE, next);
    for (uint32_t i = 0; i < count; i++) {
        if (t->items[i].outcome != HISTORY_OK) continue;
        uint32_t after = begun_before(t, operation_of(t, i)->return_order);
        if (after < count) graph_add(g, i, next - after, REAL_TIME, NONE);
    }
    clients_walk(g, t, REAL_TIME);
}

void graph_finish(struct graph *g) {
    uint32_t *first = mem_zero(g->transactions + 2, sizeof *first);
    struct edge *sorted = mem_alloc(g->edges.count * sizeof *sorted);
    for (size_t i = 0; i < g->edges.count; i++) first[g->from.at[i] + 2]++;
    for (uint32_t i = 0; i < g->transactions; i++) first[i + 2] += first[i + 1];
    for (size_t i = 0; i < g->edges.count; i++) sorted[first[g->from.at[i] + 1]++] = g->edges.at[i];
    free(g->from.at);
    free(g->edges.at);
    g->from = (typeof(g->from)){first, g->transactions + 2, g->transactions + 2};
    g->edges = (typeof(g->edges)){sorted, g->edges.count, g->edges.count};
}

void graph_free(struct graph *g) {
    array_free(&g->links);
    array_free(&g->from);
    array_free(&g->edges);
    *g = (struct graph){0};
}
