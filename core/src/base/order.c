/* A merge sort. */
#include "base/order.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

struct sort {
    int (*order)(const void *a, const void *b); /* NULL: order_with */
    int (*order_with)(const void *a, const void *b, void *context);
    void *context;
    size_t size;
    uint8_t *room; /* for half of the elements */
};

static inline bool is_after(const struct sort *s, const void *a, const void *b) {
    return (s->order ? s->order(a, b) : s->order_with(a, b, s->context)) > 0;
}

/* Merges the sorted elements before `right` with those from there to `end`. */
static inline __attribute__((always_inline)) void merge(const struct sort *s, size_t size, uint8_t *to,
                                                        const uint8_t *right, const uint8_t *end) {
    const uint8_t *left = memcpy(s->room, to, (size_t)(right - to)), *left_end = left + (right - to);
    for (; left < left_end && right < end; to += size)
        if (is_after(s, left, right)) {
            memcpy(to, right, size);
            right += size;
        } else {
            memcpy(to, left, size);
            left += size;
        }
    memcpy(to, left, (size_t)(left_end - left));
}

static void sort_part(const struct sort *s, uint8_t *all, size_t count) {
    uint8_t *middle = all + count / 2 * s->size, *end = all + count * s->size;
    if (count > 3) sort_part(s, all, count / 2);
    if (count > 2) sort_part(s, middle, count - count / 2);
    if (!is_after(s, middle - s->size, middle)) return;
    switch (s->size) { /* a constant size is copied without a call */
    case 4: merge(s, 4, all, middle, end); break;
    case 8: merge(s, 8, all, middle, end); break;
    case 16: merge(s, 16, all, middle, end); break;
    default: merge(s, s->size, all, middle, end);
    }
}

static void sort_all(struct sort s, void *all, size_t count) {
    _Alignas(max_align_t) uint8_t little[1024];
    if (count < 2) return;
    s.room = count / 2 * s.size <= sizeof little ? little : mem_alloc(count / 2 * s.size);
    sort_part(&s, all, count);
    if (s.room != little) free(s.room);
}

void sort_stable(void *all, size_t count, size_t size, int (*order)(const void *a, const void *b)) {
    sort_all((struct sort){.order = order, .size = size}, all, count);
}

void sort_stable_with(void *all, size_t count, size_t size, int (*order)(const void *a, const void *b, void *context),
                      void *context) {
    sort_all((struct sort){.order_with = order, .context = context, .size = size}, all, count);
}
