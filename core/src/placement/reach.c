/* The distance from a key to each node, to show users why a key is where it is. */
#include <stdlib.h>

#include "base/memory.h"
#include "base/order.h"
#include "placement/ring.h"

static uint64_t distance_of(const struct ring *r, uint64_t key, uint64_t point, bool *behind) {
    uint64_t ahead = point - key; /* around the circle */
    *behind = r->options.rule == RING_NEAREST && 0 - ahead < ahead;
    return *behind ? 0 - ahead : ahead;
}

static int by_distance(const void *a, const void *b) {
    const struct ring_reach *x = a, *y = b;
    if (x->distance != y->distance) return x->distance < y->distance ? -1 : 1;
    if (x->behind != y->behind) return x->behind - y->behind;
    return (x->order > y->order) - (x->order < y->order);
}

size_t ring_reaches(const struct ring *r, uint64_t position, struct ring_reach *out) {
    size_t count = 0;
    struct ring_reach *best = mem_zero((size_t)r->nodes.count + 1, sizeof *best);
    for (size_t i = 0; i < r->points.count; i++) {
        const struct ring_point *p = &r->points.at[i];
        struct ring_reach one = {.node = p->node, .position = p->position, .order = i + 1};
        one.distance = distance_of(r, position, p->position, &one.behind);
        if (!best[p->node].order || by_distance(&one, &best[p->node]) < 0) best[p->node] = one;
    }
    for (uint32_t slot = 0; slot < r->nodes.count; slot++)
        if (best[slot].order) out[count++] = best[slot];
    free(best);
    sort_stable(out, count, sizeof *out, by_distance);
    return count;
}
