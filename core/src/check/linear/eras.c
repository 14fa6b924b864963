/* Eras: see eras.h. */
#include "check/linear/eras.h"

#include <stdlib.h>

#include "base/order.h"

struct span { /* of a write; positions count from 1, so that 0 is before everything */
    uint64_t invoked, returned;
};

struct makers {
    uint32_t *first;       /* per value: its first index in `calls`; an extra entry marks the end */
    uint32_t *calls;       /* that write it, in order of invocation */
    uint64_t *last_return; /* the latest return among the value's calls up to each index */
    struct span *done;     /* writes that returned, in that order; invoked: the latest invocation up to each */
    size_t done_count;
};

static uint32_t value_made(const struct call *c) {
    bool same = c->step.kind == STEP_SWAP && c->step.a == c->step.b; /* which is as good as a read */
    return same ? STATE_ILLEGAL : step_makes(&c->step);
}

static int return_order(const void *a, const void *b) {
    uint64_t x = ((const struct span *)a)->returned, y = ((const struct span *)b)->returned;
    return (x > y) - (x < y);
}

/* A counting sort: as calls are placed, first[v + 1] moves from the start of value v to the start of the next value. */
static void makers_list(struct makers *m, const struct partition *p) {
    size_t values = p->model.value_count;
    memset(m->first, 0, (values + 2) * sizeof *m->first);
    for (size_t i = 0; i < p->call_count; i++)
        if (value_made(&p->calls[i]) != STATE_ILLEGAL) m->first[value_made(&p->calls[i]) + 2]++;
    for (size_t v = 2; v < values + 2; v++) m->first[v] += m->first[v - 1];
    for (uint32_t i = 0; i < p->call_count; i++) {
        uint32_t value = value_made(&p->calls[i]);
        if (value != STATE_ILLEGAL) m->calls[m->first[value + 1]++] = i;
    }
    for (size_t v = 0; v < values; v++)
        for (uint32_t at = m->first[v]; at < m->first[v + 1]; at++) {
            uint64_t returned = p->calls[m->calls[at]].returned;
            bool later = at == m->first[v] || returned > m->last_return[at - 1];
            m->last_return[at] = later ? returned : m->last_return[at - 1];
        }
}

static void done_list(struct makers *m, const struct partition *p) {
    for (size_t i = 0; i < p->call_count; i++) {
        const struct call *c = &p->calls[i];
        if (value_made(c) != STATE_ILLEGAL && c->returned != UINT64_MAX)
            m->done[m->done_count++] = (struct span){c->invoked + 1, c->returned + 1};
    }
    sort_stable(m->done, m->done_count, sizeof *m->done, return_order);
    for (size_t i = 1; i < m->done_count; i++)
        if (m->done[i].invoked < m->done[i - 1].invoked) m->done[i].invoked = m->done[i - 1].invoked;
}

/* The latest invocation among the writes that returned before that position; 0 if no write did. */
static uint64_t latest_done(const struct makers *m, uint64_t invoked) {
    size_t low = 0, high = m->done_count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (m->done[middle].returned < invoked)
            low = middle + 1;
        else
            high = middle;
    }
    return low ? m->done[low - 1].invoked : 0;
}

/* The eras in which the call can have found the value: how many, up to 2, and one of them. */
static int eras_of(const struct makers *m, const struct partition *p, uint32_t call, uint32_t value, uint32_t *era) {
    const struct call *c = &p->calls[call];
    uint64_t over = latest_done(m, c->invoked + 1);
    uint32_t first = m->first[value], low = first, high = m->first[value + 1];
    int found = value == p->state && over == 0;
    *era = 0;
    while (low < high) { /* past those that were invoked before it returned */
        uint32_t middle = low + (high - low) / 2;
        if (p->calls[m->calls[middle]].invoked <= c->returned)
            low = middle + 1;
        else
            high = middle;
    }
    while (low-- > first && found < 2 && m->last_return[low] >= over - !!over) {
        const struct call *maker = &p->calls[m->calls[low]];
        if (m->calls[low] == call || (maker->returned != UINT64_MAX && maker->returned + 1 < over)) continue;
        *era = m->calls[low] + 1;
        found++;
    }
    return found;
}

/* The value that a step demands; STATE_ILLEGAL if zones cannot express the demand, or there is no demand. */
static uint32_t value_demanded(const struct step *s, bool *exact) {
    if (s->kind == STEP_OBSERVE || s->kind == STEP_SWAP) return s->a;
    if (s->kind != STEP_PUT && s->kind != STEP_IMPOSSIBLE) *exact = false;
    return STATE_ILLEGAL;
}

static void access_find(struct accesses *d, const struct makers *m, const struct partition *p, uint32_t call) {
    const struct call *c = &p->calls[call];
    uint32_t era = ERA_NONE, value = value_demanded(&c->step, &d->exact);
    int found = value == STATE_ILLEGAL ? 1 : eras_of(m, p, call, value, &era);
    bool impossible = found == 0 || c->step.kind == STEP_IMPOSSIBLE;
    if (impossible && c->returned < d->impossible) d->impossible = c->returned;
    if (found > 1) d->exact = false;
    if (p->history->operations[c->number].flags & HISTORY_AFTER) d->exact = false; /* zones know only positions */
    d->items[call] = (struct access){found == 1 ? era : ERA_NONE, value_made(c) != STATE_ILLEGAL, impossible};
}

bool accesses_find(struct accesses *d, const struct partition *p) {
    struct makers m = {0};
    size_t calls = p->call_count, values = p->model.value_count + 2;
    size_t size = calls * (sizeof *m.calls + sizeof *m.last_return + sizeof *m.done) + values * sizeof *m.first;
    *d = (struct accesses){.exact = true, .impossible = UINT64_MAX};
    if (!budget_take(p->budget, size, 1)) return false;
    d->items = mem_alloc(calls * sizeof *d->items);
    m.first = mem_alloc(values * sizeof *m.first);
    m.calls = mem_alloc(calls * sizeof *m.calls);
    m.last_return = mem_alloc(calls * sizeof *m.last_return);
    m.done = mem_alloc(calls * sizeof *m.done);
    makers_list(&m, p);
    done_list(&m, p);
    for (uint32_t i = 0; i < calls; i++) access_find(d, &m, p, i);
    free(m.first);
    free(m.calls);
    free(m.last_return);
    free(m.done);
    p->budget->used -= size;
    return true;
}
