/* Zones: see zones.h. */
#include "check/linear/zones.h"

#include <stdlib.h>

#include "base/order.h"

struct era {
    uint32_t readers;                   /* the first call that read its value, or ERA_NONE */
    uint32_t swap;                      /* call that ended it by a cas, for the present question; ERA_NONE */
    uint64_t first_return, last_invoke; /* of its readers; likewise */
    bool seen;                          /* by a call that has returned; likewise */
};

struct zone {
    uint64_t first_return, last_invoke;
    uint32_t root; /* the era that begins the chain */
};

bool zones_init(struct zones *z, struct partition *p) {
    *z = (struct zones){.partition = p};
    size_t calls = p->call_count;
    size_t size = (calls + 1) * (sizeof *z->eras + sizeof *z->chains) +
                  calls * (sizeof *z->returns + sizeof *z->readers + sizeof *z->accesses.items);
    if (p->model.joins || p->model.kind == LINEAR_COUNTER || p->model.kind == LINEAR_LOCK) return false;
    if (!budget_take(p->budget, size, 1)) return false;
    z->taken = size;
    if (!accesses_find(&z->accesses, p)) {
        zones_free(z);
        return false;
    }
    z->eras = mem_alloc((calls + 1) * sizeof *z->eras);
    z->chains = mem_alloc((calls + 1) * sizeof *z->chains);
    z->readers = mem_alloc(calls * sizeof *z->readers);
    for (size_t i = 0; i <= calls; i++) z->eras[i] = (struct era){.readers = ERA_NONE};
    for (uint32_t i = (uint32_t)calls; i-- > 0;) {
        const struct access *d = &z->accesses.items[i];
        if (d->writes || d->demands == ERA_NONE) continue;
        z->readers[i] = z->eras[d->demands].readers;
        z->eras[d->demands].readers = i;
    }
    return true;
}

void zones_free(struct zones *z) {
    free(z->eras);
    free(z->accesses.items);
    free(z->chains);
    free(z->readers);
    free(z->returns);
    if (z->taken) z->partition->budget->used -= z->taken;
    *z = (struct zones){0};
}

/* ---- Is there a legal order of what happened up to an event? ---- */

/* Positions count from 1 here: the initial value was written at 0. */
static uint64_t invoked(const struct zones *z, uint32_t call) {
    return z->partition->calls[call].invoked + 1;
}

static bool is_closed(const struct zones *z, uint32_t call, uint64_t until) {
    uint64_t returned = z->partition->calls[call].returned;
    return returned != UINT64_MAX && returned <= until;
}

static uint64_t returned(const struct zones *z, uint32_t call, uint64_t until) {
    return is_closed(z, call, until) ? z->partition->calls[call].returned + 1 : UINT64_MAX;
}

/* A call has seen the era's value. So its writer took effect and, if that is a cas, so did the writer of the value that
 * it replaced. */
static bool era_see(struct zones *z, uint32_t era, uint64_t until) {
    while (era != ERA_NONE && !z->eras[era].seen) {
        z->eras[era].seen = true;
        if (era == 0) return true;
        if (z->partition->calls[era - 1].invoked > until || z->accesses.items[era - 1].impossible) return false;
        era = z->accesses.items[era - 1].demands;
    }
    return true;
}

static bool readers_take(struct zones *z, uint64_t until) {
    for (size_t i = 0; i <= z->partition->call_count; i++) {
        struct era *era = &z->eras[i];
        era->swap = ERA_NONE;
        era->seen = false;
        era->first_return = UINT64_MAX;
        era->last_invoke = 0;
    }
    for (uint32_t i = 0; i < z->partition->call_count; i++) {
        const struct access *d = &z->accesses.items[i];
        if (d->demands == ERA_NONE || !is_closed(z, i, until)) continue;
        if (!era_see(z, d->demands, until)) return false;
        struct era *era = &z->eras[d->demands];
        if (d->writes) continue;
        if (returned(z, i, until) < era->first_return) era->first_return = returned(z, i, until);
        if (invoked(z, i) > era->last_invoke) era->last_invoke = invoked(z, i);
    }
    return true;
}

/* Begins the chains, and links the swaps; false when one era was ended twice. */
static bool writers_take(struct zones *z, uint64_t until, size_t *swaps) {
    z->chains[0].root = 0;
    z->chain_count = 1;
    *swaps = 0;
    for (uint32_t i = 0; i < z->partition->call_count; i++) {
        const struct access *d = &z->accesses.items[i];
        bool part = z->partition->calls[i].invoked <= until && (z->eras[i + 1].seen || is_closed(z, i, until));
        if (!d->writes || !part) continue;
        if (d->demands == ERA_NONE) {
            z->chains[z->chain_count++].root = i + 1;
            continue;
        }
        if (z->eras[d->demands].swap != ERA_NONE) return false;
        z->eras[d->demands].swap = i;
        ++*swaps;
    }
    return true;
}

/* Takes a group of operations that overlap each other into a zone; false when one of them returned before one of the
 * zone, which must precede it, was invoked. */
static bool zone_extend(struct zone *c, uint64_t first_return, uint64_t last_invoke) {
    if (first_return < c->last_invoke) return false;
    if (first_return < c->first_return) c->first_return = first_return;
    if (last_invoke > c->last_invoke) c->last_invoke = last_invoke;
    return true;
}

static bool chain_measure(const struct zones *z, struct zone *c, uint64_t until, size_t *swaps) {
    const struct era *era = &z->eras[c->root];
    c->first_return = c->root ? returned(z, c->root - 1, until) : 0;
    c->last_invoke = c->root ? invoked(z, c->root - 1) : 0;
    while (zone_extend(c, era->first_return, era->last_invoke)) {
        uint32_t swap = era->swap;
        if (swap == ERA_NONE) return true;
        if (!zone_extend(c, returned(z, swap, until), invoked(z, swap))) return false;
        era = &z->eras[swap + 1];
        ++*swaps;
    }
    return false;
}

static uint64_t zone_begin(const struct zone *c) {
    return c->first_return < c->last_invoke ? c->first_return : c->last_invoke;
}

static int zone_order(const void *a, const void *b) {
    uint64_t x = zone_begin(a), y = zone_begin(b);
    return (x > y) - (x < y);
}

/* Whether each must precede the other. */
static bool zones_conflict(const struct zone *a, const struct zone *b) {
    return a->first_return < b->last_invoke && b->first_return < a->last_invoke;
}

/* Leaves the chains in a legal order. Of those whose first return precedes their last invocation, no two may overlap;
 * so the last one before a zone is the only one that can conflict with it. */
static bool order_exists(struct zones *z, uint64_t until) {
    size_t swaps, chained = 0;
    if (z->accesses.impossible != UINT64_MAX && z->accesses.impossible <= until) return false;
    if (!readers_take(z, until) || !writers_take(z, until, &swaps)) return false;
    for (size_t i = 0; i < z->chain_count; i++)
        if (!chain_measure(z, &z->chains[i], until, &chained)) return false;
    if (chained < swaps) return false; /* they swapped in a circle */
    sort_stable(z->chains, z->chain_count, sizeof *z->chains, zone_order);
    const struct zone *last = NULL;
    for (size_t i = 0; i < z->chain_count; i++) {
        const struct zone *c = &z->chains[i];
        if (last && zones_conflict(last, c)) return false;
        if (c->first_return < c->last_invoke) last = c;
    }
    return true;
}

/* ---- The questions ---- */

enum partition_answer zones_step(struct zones *z) {
    if (!z->returns) {
        if (order_exists(z, UINT64_MAX)) return PARTITION_OK;
        size_t count;
        z->returns = partition_returns(z->partition, &count);
        z->high = count - 1;
    }
    if (z->low == z->high) return PARTITION_VIOLATED;
    size_t middle = (z->low + z->high) / 2;
    if (order_exists(z, z->returns[middle]))
        z->low = middle + 1;
    else
        z->high = middle;
    return PARTITION_MORE;
}

/* ---- What is shown ---- */

static bool order_add(struct partition *p, uint32_t call) {
    if (!budget_grow(p->budget, &p->best, &p->best_capacity, p->best_count + 1, sizeof *p->best)) return false;
    p->best[p->best_count++] = call;
    return true;
}

static bool chain_show(struct zones *z, const struct zone *c, uint64_t until) {
    struct partition *p = z->partition;
    for (uint32_t era = c->root;;) {
        if (era && !order_add(p, era - 1)) return false;
        for (uint32_t reader = z->eras[era].readers; reader != ERA_NONE; reader = z->readers[reader])
            if (is_closed(z, reader, until) && !order_add(p, reader)) return false;
        if (z->eras[era].swap == ERA_NONE) return true;
        era = z->eras[era].swap + 1;
    }
}

/* The values of a chain that could be there after that event: no later operation of the chain had returned. */
static void chain_offer(struct zones *z, const struct zone *c, uint64_t event) {
    struct partition *p = z->partition;
    size_t before = p->possible_count;
    for (uint32_t era = c->root;;) {
        uint32_t swap = z->eras[era].swap, value = era ? step_makes(&p->calls[era - 1].step) : p->state;
        if (z->eras[era].first_return < event) p->possible_count = before;
        partition_offer(p, value);
        if (swap == ERA_NONE) return;
        if (returned(z, swap, UINT64_MAX) < event) p->possible_count = before;
        era = swap + 1;
    }
}

/* What the register can hold after all that had returned by that event: the values of the chains that need not precede
 * another chain in which an operation had returned. */
static void possible_find(struct zones *z, uint64_t event) {
    uint64_t latest = 0, second = 0; /* last invocations of such chains */
    const struct zone *owner = NULL;
    for (size_t i = 0; i < z->chain_count; i++) {
        const struct zone *c = &z->chains[i];
        if (c->first_return >= event || c->last_invoke <= second) continue;
        bool most = c->last_invoke > latest;
        second = most ? latest : c->last_invoke;
        if (!most) continue;
        latest = c->last_invoke;
        owner = c;
    }
    z->partition->possible_count = 0;
    for (size_t i = z->chain_count; i-- > 0;)
        if (z->chains[i].first_return >= (owner == &z->chains[i] ? second : latest))
            chain_offer(z, &z->chains[i], event);
}

bool zones_show(struct zones *z, uint64_t bad) {
    struct partition *p = z->partition;
    uint64_t until = bad == UINT64_MAX ? bad : bad - 1;
    bool room = order_exists(z, until);
    p->best_count = 0;
    for (size_t i = 0; i < z->chain_count && room; i++) room = chain_show(z, &z->chains[i], until);
    if (bad == UINT64_MAX || !room) return room;
    for (uint32_t i = 0; i < p->call_count; i++) {
        const struct call *c = &p->calls[i];
        bool unseen = z->accesses.items[i].writes && !z->eras[i + 1].seen && !is_closed(z, i, bad);
        if (unseen && c->invoked <= bad) p->dropped[p->dropped_count++] = c->number;
        if (c->returned != bad) continue;
        p->furthest_node = 2 * i;
        possible_find(z, bad + 1);
    }
    return true;
}
