/* libc functions that wasi-libc lacks, and stubs for functions that need signals. */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* A page has no Ctrl-C (base/interrupt.h). */
bool interrupt_seen(void) {
    return false;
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
