#include "cluster/tally.h"

#include <stdlib.h>

/* False: it is still pending. */
static bool count_ended(struct history_tally *t, const struct history_operation *op) {
    if (op->outcome == HISTORY_PENDING) return false;
    t->outcomes[op->outcome & 3]++;
    t->committed += op->function == HISTORY_TRANSACTION && op->outcome == HISTORY_OK;
    t->conflicts += op->status == QRT_ECONFLICT;
    if (history_ended(op) != INT64_MAX && history_ended(op) > t->last) t->last = history_ended(op);
    if (op->outcome == HISTORY_OK) ranked_add(&t->latencies, history_latency(op));
    return true;
}

void tally_look(struct history_tally *t, const struct history *h) {
    size_t left = 0;
    for (size_t i = 0; i < t->open_count; i++)
        if (!count_ended(t, &h->operations[t->open[i]])) t->open[left++] = t->open[i];
    t->open_count = left;
    for (; t->seen < h->count; t->seen++) {
        const struct history_operation *op = &h->operations[t->seen];
        if (op->function <= HISTORY_CALL) t->functions[op->function]++;
        if (count_ended(t, op)) continue;
        t->open = mem_grow(t->open, &t->open_capacity, t->open_count + 1, sizeof *t->open);
        t->open[t->open_count++] = t->seen;
    }
    t->outcomes[HISTORY_PENDING] = t->open_count;
}

void tally_free(struct history_tally *t) {
    free(t->open);
    ranked_free(&t->latencies);
    *t = (struct history_tally){0};
}
