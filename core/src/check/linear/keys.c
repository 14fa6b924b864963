/* See keys.h. A hash index finds each operation's key, so only the different keys are sorted. */
#include "check/linear/keys.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/lookup.h"
#include "base/order.h"

static int key_order(const struct history_operation *a, const struct history_operation *b) {
    int order = bytes_compare(a->key, b->key);
    return order ? order : (a->flags & HISTORY_KEY) - (b->flags & HISTORY_KEY);
}

/* While the parts are sorted, `start` is the number of a part's first operation. */
static int part_order(const void *a, const void *b, void *context) {
    const struct history_operation *operations = context;
    return key_order(&operations[((const struct part *)a)->start], &operations[((const struct part *)b)->start]);
}

/* The number of the first operation that has the key of this one. */
static size_t first_of_key(const struct history *h, struct lookup *firsts, size_t number) {
    const struct history_operation *op = &h->operations[number];
    uint64_t hash = hash_bytes(op->key.data, op->key.size, 0);
    for (struct probe p = lookup_probe(firsts, hash); lookup_next(&p);)
        if (!key_order(op, &h->operations[p.place])) return p.place;
    lookup_add(firsts, hash, number);
    return number;
}

struct part *keys_group(const struct history *h, size_t *numbers, size_t *count) {
    struct lookup firsts = {0};
    uint32_t *first = mem_alloc(h->count * sizeof *first);
    uint32_t *places =
        mem_zero(h->count, sizeof *places); /* by first operation: a count, and then a place in numbers */
    for (size_t i = 0; i < h->count; i++) places[first[i] = (uint32_t)first_of_key(h, &firsts, i)]++;
    struct part *parts = mem_alloc(firsts.count * sizeof *parts);
    lookup_free(&firsts);
    *count = 0;
    for (size_t i = 0; i < h->count; i++)
        if (first[i] == i) parts[(*count)++] = (struct part){.start = i, .count = places[i]};
    sort_stable_with(parts, *count, sizeof *parts, part_order, h->operations);
    for (size_t i = 0, start = 0; i < *count; start += parts[i++].count) {
        places[parts[i].start] = (uint32_t)start;
        parts[i].start = start;
    }
    for (size_t i = 0; i < h->count; i++) numbers[places[first[i]]++] = i;
    free(first);
    free(places);
    return parts;
}
