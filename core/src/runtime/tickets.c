#include "runtime/runtime.h"

uint64_t tickets_add(struct tickets *t, uint16_t node, int64_t now) {
    struct ticket fresh = {.node = node, .proposed = now};
    t->all.record = sizeof fresh;
    return ledger_add(&t->all, &fresh);
}

struct ticket *tickets_at(const struct tickets *t, uint64_t ticket) {
    return ledger_at(&t->all, ticket);
}

void tickets_answer(struct tickets *t, const struct answer *a, int64_t now) {
    struct ticket *k = tickets_at(t, a->ticket);
    if (!k || k->done) return;
    k->done = true;
    k->status = a->status;
    k->unsent = a->unsent;
    k->expired = a->expired;
    k->leader = a->leader;
    k->term = a->term;
    k->index = a->index;
    k->answered = now;
    if (ticket_is_refused(k) || ticket_met_full_queue(k)) __atomic_fetch_add(&t->refusals, 1, __ATOMIC_RELAXED);
    if (!a->data.size) return;
    k->data = blob_room(a->data.size);
    memcpy(k->data->data, a->data.data, a->data.size);
}

static bool is_open(const struct tickets *t, uint64_t ticket) {
    const struct ticket *k = tickets_at(t, ticket);
    return k && !k->done;
}

void tickets_orphan(struct tickets *t, uint16_t node, int64_t now) {
    while (t->open_from < t->all.last && !is_open(t, t->open_from + 1)) t->open_from++;
    for (uint64_t i = t->open_from + 1; i <= t->all.last; i = ledger_next(&t->all, i)) {
        struct ticket *k = tickets_at(t, i);
        if (!k || k->done || k->node != node) continue;
        k->done = true;
        k->status = QRT_EUNKNOWN;
        k->answered = now;
    }
}

void tickets_forget(struct tickets *t, uint64_t ticket) {
    struct ticket *k = tickets_at(t, ticket);
    if (k) blob_unref(&k->data);
    ledger_forget(&t->all, ticket);
}

void tickets_clone(struct tickets *to, const struct tickets *from) {
    *to = *from;
    ledger_clone(&to->all, &from->all);
    for (uint64_t i = 1; i <= to->all.last; i = ledger_next(&to->all, i)) {
        struct ticket *k = tickets_at(to, i);
        if (k) blob_ref(k->data);
    }
}

void tickets_free(struct tickets *t) {
    for (uint64_t i = 1; i <= t->all.last; i = ledger_next(&t->all, i)) {
        struct ticket *k = tickets_at(t, i);
        if (k) blob_unref(&k->data);
    }
    ledger_free(&t->all);
    *t = (struct tickets){0};
}
