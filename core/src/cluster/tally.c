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

/* Begins again with what the history knows of its dropped operations. */
static void count_dropped(struct history_tally *t, const struct history_dropped *d) {
    tally_free(t);
    t->seen = (size_t)d->count;
    t->dropped = d->count;
    t->dropped_open = d->outcomes[HISTORY_PENDING];
    for (size_t i = 0; i < 4; i++) t->outcomes[i] = (size_t)d->outcomes[i];
    for (size_t i = 0; i <= HISTORY_CALL; i++) t->functions[i] = (size_t)d->functions[i];
}

void tally_look(struct history_tally *t, const struct history *h) {
    if (t->dropped != h->dropped.count || t->dropped_open != h->dropped.outcomes[HISTORY_PENDING])
        count_dropped(t, &h->dropped);
    size_t left = 0;
    for (size_t i = 0; i < t->open_count; i++)
        if (!count_ended(t, &h->operations[t->open[i]])) t->open[left++] = t->open[i];
    t->open_count = left;
    for (size_t i = t->seen - (size_t)t->dropped; i < h->count; i++, t->seen++) {
        const struct history_operation *op = &h->operations[i];
        if (op->function <= HISTORY_CALL) t->functions[op->function]++;
        if (count_ended(t, op)) continue;
        t->open = mem_grow(t->open, &t->open_capacity, t->open_count + 1, sizeof *t->open);
        t->open[t->open_count++] = i;
    }
    t->outcomes[HISTORY_PENDING] = t->open_count + (size_t)t->dropped_open;
}

void tally_free(struct history_tally *t) {
    free(t->open);
    ranked_free(&t->latencies);
    *t = (struct history_tally){0};
}
