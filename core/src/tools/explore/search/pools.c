/* See pools.h. */
#include "tools/explore/search/pools.h"

#include <stdlib.h>
#include <string.h>

#define ALLOCATION_BYTES 16u /* what the allocator adds to each state */

struct fingerprint pools_print(const struct system *s, struct words *state) {
    const struct nodes *n = &s->nodes;
    size_t count = system_header(s);
    state->at = mem_grow(state->at, &state->capacity, 2 * state->count, sizeof *state->at);
    uint32_t *key = memcpy(state->at + state->count, state->at, count * sizeof *key);
    for (size_t i = count; n->protocol->untimed->unpooled && i < state->count; i++)
        if (nodes_kind(n, state->at[i]) == n->protocol->untimed->unpooled) key[count++] = state->at[i];
    return fingerprint_of(key, count * sizeof *key);
}

/* How many messages of the state the pool lacks. Both lists are ascending. */
static size_t lacks(const struct pool *pool, size_t header, const uint32_t *state, size_t count) {
    size_t missing = 0;
    for (size_t i = header, k = header; i < count; i++) {
        while (k < pool->count && pool->state[k] < state[i]) k++;
        missing += k == pool->count || pool->state[k] != state[i];
    }
    return missing;
}

bool pools_have(const struct pools *p, uint32_t number, size_t header, const uint32_t *state, size_t count) {
    return number < p->count && !lacks(&p->at[number], header, state, count);
}

/* Merges from the end, in place. */
static void merge(struct pool *pool, size_t header, const uint32_t *state, size_t count, size_t missing) {
    size_t old = pool->count, at = old + missing;
    pool->state = mem_resize(pool->state, at * sizeof *state);
    pool->count = (uint32_t)at;
    while (at > old) {
        bool stays = old > header && pool->state[old - 1] >= state[count - 1];
        if (!stays || pool->state[old - 1] == state[count - 1]) count--;
        pool->state[--at] = stays ? pool->state[--old] : state[count];
    }
}

void pools_add(struct pools *p, uint32_t number, size_t header, const uint32_t *state, size_t count) {
    size_t more = number < p->count ? lacks(&p->at[number], header, state, count) : count;
    if (!more) return;
    if (number < p->count) {
        merge(&p->at[number], header, state, count, more);
    } else {
        p->at = mem_grow(p->at, &p->capacity, p->count + 1, sizeof *p->at);
        p->at[p->count++] = (struct pool){.state = mem_copy(state, count * sizeof *state), .count = (uint32_t)count};
    }
    p->words += more;
    if (!p->at[number].grown) words_put(&p->grown, number);
    p->at[number].grown = true;
}

void pools_flush(struct pools *p, struct frontier *f) {
    for (size_t i = 0; i < p->grown.count; i++) {
        struct pool *pool = &p->at[p->grown.at[i]];
        frontier_put(f, pool->state, pool->count);
        pool->grown = false;
    }
    p->grown.count = 0;
}

uint64_t pools_memory(const struct pools *p) {
    return p->capacity * sizeof *p->at + p->count * ALLOCATION_BYTES +
           (p->words + p->grown.capacity) * sizeof(uint32_t);
}

void pools_free(struct pools *p) {
    for (size_t i = 0; i < p->count; i++) free(p->at[i].state);
    free(p->at);
    free(p->grown.at);
}
