/* Sorting. The order of ties in qsort differs from system to system, and a trace or a report may depend on it. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Like qsort, but ties keep their order. `all` may be NULL if count is 0. */
void sort_stable(void *all, size_t count, size_t size, int (*order)(const void *a, const void *b));
void sort_stable_with(void *all, size_t count, size_t size, int (*order)(const void *a, const void *b, void *context),
                      void *context);

/* Numbers, the least first. */
static inline int order_u32(const void *a, const void *b) {
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}
static inline int order_u64(const void *a, const void *b) {
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}
