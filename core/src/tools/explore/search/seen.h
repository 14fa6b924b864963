/* The states that a search has met, numbered in that order. Each has its fingerprint and its predecessor.
 *
 *   index    | tag, number + 1 | 0 | .. |      4 bytes a slot, open addressing, between 3/8 and 3/4 full
 *   pages    | prints | befores |              20 bytes a state; a page never moves
 *
 * So a state takes at most 31 bytes. This also holds while the index grows: the old index is freed first, and the new
 * one is built from the pages. The bits of a slot that the number does not need hold bits of the fingerprint, so most
 * probes read no page.
 *
 * Zero-initialise, then use. Other threads may call seen_find on a copy of the struct while one thread adds states, as
 * long as seen_has_room for them. They may then miss a new state. */
#pragma once

#include "base/array.h"
#include "tools/explore/model/judge.h"

#define SEEN_PAGE 1024u
#define SEEN_MAX (UINT32_C(3) << 29) /* states */
#define SEEN_NONE UINT32_MAX

struct seen_page {
    struct fingerprint prints[SEEN_PAGE];
    uint32_t befores[SEEN_PAGE];
};

struct seen {
    ARRAY(struct seen_page *) pages;
    uint32_t *index;
    uint32_t mask, count; /* slots - 1; states */
};

/* Adds a state that seen_find does not find, and returns its number. */
uint32_t seen_add(struct seen *t, struct fingerprint print, uint32_t before);
/* Whether that many states can be added without moving any memory. */
bool seen_has_room(const struct seen *t, uint64_t more);
/* Bytes that the table takes with that many states. */
uint64_t seen_memory(uint64_t count);
/* The probability that two of that many different states have the same fingerprint. */
double seen_collision(uint64_t count);
void seen_free(struct seen *t);

static inline struct fingerprint seen_print(const struct seen *t, uint32_t state) {
    return t->pages.at[state / SEEN_PAGE]->prints[state % SEEN_PAGE];
}

static inline uint32_t seen_before(const struct seen *t, uint32_t state) {
    return t->pages.at[state / SEEN_PAGE]->befores[state % SEEN_PAGE];
}

/* Fetches the slot into the cache, for a seen_find that comes soon. */
static inline void seen_expect(const struct seen *t, struct fingerprint print) {
    if (t->index) __builtin_prefetch(&t->index[print.low & t->mask]);
}

/* The number of that state, or SEEN_NONE. */
static inline uint32_t seen_find(const struct seen *t, struct fingerprint print) {
    if (!t->index) return SEEN_NONE;
    for (uint32_t at = (uint32_t)print.low, slot; (slot = __atomic_load_n(&t->index[at & t->mask], __ATOMIC_ACQUIRE));
         at++) {
        uint32_t state = (slot & t->mask) - 1;
        if (!((slot ^ (uint32_t)print.high) & ~t->mask) && fingerprint_same(seen_print(t, state), print)) return state;
    }
    return SEEN_NONE;
}
