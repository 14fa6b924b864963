/* See seen.h. */
#include "tools/explore/search/seen.h"

#include <stdlib.h>

#include "base/check.h"

#define SLOTS_FIRST 1024u
#define AHEAD 16u /* states between the fetch of a slot and its use */

static uint64_t slots_for(uint64_t count) {
    uint64_t slots = SLOTS_FIRST;
    while (count > slots / 4 * 3) slots *= 2;
    return slots;
}

static void put(struct seen *t, struct fingerprint print, uint32_t state) {
    uint32_t at = (uint32_t)print.low;
    while (t->index[at & t->mask]) at++;
    __atomic_store_n(&t->index[at & t->mask], ((uint32_t)print.high & ~t->mask) | (state + 1), __ATOMIC_RELEASE);
}

static void grow(struct seen *t) {
    size_t slots = (size_t)slots_for(t->count + 1u);
    free(t->index);
    t->index = mem_zero(slots, sizeof *t->index);
    t->mask = (uint32_t)(slots - 1);
    array_reserve(&t->pages, slots / SEEN_PAGE);
    for (uint32_t i = 0; i < t->count; i++) {
        if (i + AHEAD < t->count) seen_expect(t, seen_print(t, i + AHEAD));
        put(t, seen_print(t, i), i);
    }
}

uint32_t seen_add(struct seen *t, struct fingerprint print, uint32_t before) {
    uint32_t state = t->count, page = state / SEEN_PAGE;
    CHECK(state < SEEN_MAX);
    if (state == (t->mask + 1) / 4 * 3) grow(t);
    if (state % SEEN_PAGE == 0) t->pages.at[page] = mem_alloc(sizeof(struct seen_page));
    t->pages.at[page]->prints[state % SEEN_PAGE] = print;
    t->pages.at[page]->befores[state % SEEN_PAGE] = before;
    put(t, print, state);
    return t->count++;
}

bool seen_has_room(const struct seen *t, uint64_t more) {
    return t->count + more <= (t->mask + 1) / 4 * 3;
}

uint64_t seen_memory(uint64_t count) {
    return (count + SEEN_PAGE - 1) / SEEN_PAGE * sizeof(struct seen_page) + slots_for(count) * sizeof(uint32_t);
}

/* Each pair collides with a probability of 2^-128. */
double seen_collision(uint64_t count) {
    return (double)count * ((double)count - 1) * 0x1p-129;
}

void seen_free(struct seen *t) {
    for (uint32_t page = 0; page * SEEN_PAGE < t->count; page++) free(t->pages.at[page]);
    array_free(&t->pages);
    free(t->index);
    *t = (struct seen){0};
}
