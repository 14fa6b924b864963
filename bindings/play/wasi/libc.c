/* libc functions that wasi-libc lacks, and stubs for functions that need signals or /proc. */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "runtime/memory_budget.h"

/* A page has no Ctrl-C (base/interrupt.h). */
bool interrupt_seen(void) {
    return false;
}

/* A page has no budget of memory. */
void memory_budget_init(struct memory_budget *b, const struct cluster_options *options, bool timed, weigh_fn *weigh,
                        void *context) {
    b->step = UINT64_MAX;
}
void memory_budget_end(struct memory_budget *b) {}
bool memory_budget_look(struct memory_budget *b) {
    return false;
}
qrt_status memory_budget_allows(struct memory_budget *b, const uint8_t copies[MEMORY_PARTS], const char *what,
                                struct error *e) {
    return QRT_OK;
}
qrt_status memory_process_allows(double bytes, const char *what, uint64_t *room, struct error *e) {
    return QRT_OK;
}

/* An insertion sort: stable like glibc's, and meant for short lists. */
void qsort_r(void *all, size_t count, size_t size, int (*order)(const void *, const void *, void *), void *context) {
    char *a = all, *kept = malloc(size);
    for (size_t i = 1; i < count; i++) {
        size_t k = i;
        memcpy(kept, a + i * size, size);
        for (; k > 0 && order(a + (k - 1) * size, kept, context) > 0; k--)
            memcpy(a + k * size, a + (k - 1) * size, size);
        memcpy(a + k * size, kept, size);
    }
    free(kept);
}
