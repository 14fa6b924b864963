/* Lists. A read shows all appends before it in their order, so the longest read of a key is the order of its versions.
 * Appends that no transaction has read came later: otherwise the longest read would contain them. */
#include <stdlib.h>
#include <string.h>

#include "check/transactions/found.h"

static const uint32_t *elements_of(const struct transactions *t, const struct action *a) {
    return t->elements.at + a->start;
}

static bool is_prefix(const struct transactions *t, const struct action *a, const struct action *whole) {
    return a->count <= whole->count &&
           (a->count == 0 || !memcmp(elements_of(t, a), elements_of(t, whole), a->count * sizeof *t->elements.at));
}

/* ---- Single anomalies ---- */

/* Judges the elements that one read saw. */
static void elements_judge(struct transactions *t, uint32_t transaction, uint32_t action, struct found *f) {
    const struct action *a = &t->actions.at[action];
    for (uint32_t i = 0; i < a->count; i++) {
        uint32_t version = elements_of(t, a)[i];
        struct version *v = &t->versions.at[version];
        if (v->mark == action) found_add(f, ANOMALY_DUPLICATE_ELEMENTS, transaction, NONE, a->key, version);
        v->mark = action;
        if (!is_possible(t, v->writer)) found_add(f, ANOMALY_G1A, transaction, v->writer, a->key, version);
        if (v->writer == transaction && v->action > action)
            found_add(f, ANOMALY_FUTURE_READ, transaction, NONE, a->key, version);
    }
    if (a->count == 0) return;
    const struct version *last = &t->versions.at[a->version];
    if (last->passing && last->writer != transaction)
        found_add(f, ANOMALY_G1B, transaction, last->writer, a->key, a->version);
}

/* A read has to show what the transaction has read of the key before, and what it has appended since then. */
static void internal_judge(const struct transactions *t, uint32_t transaction, uint32_t action, struct found *f) {
    const struct action *a = &t->actions.at[action];
    uint32_t left = a->count;
    for (uint32_t i = a->before; i != NONE; i = t->actions.at[i].before) {
        const struct action *before = &t->actions.at[i];
        bool fits = before->writes ? left > 0 && elements_of(t, a)[left - 1] == before->version
                                   : before->count == left && is_prefix(t, before, a);
        if (!fits) found_add(f, ANOMALY_INTERNAL, transaction, NONE, a->key, a->version);
        if (!fits || !before->writes) return;
        left--;
    }
}

/* ---- The order of versions ---- */

/* Whether the writer's previous append to the key is missing from the order so far. */
static bool is_reordered(const struct transactions *t, const struct version *v) {
    uint32_t before = write_before(t, &t->actions.at[v->action]);
    return before != NONE && !t->versions.at[t->actions.at[before].version].ordered;
}

/* Takes the order from the longest read. Also finds appends on top of an aborted transaction's append. */
static void order_take(struct transactions *t, struct key *key, struct found *f) {
    const struct action *longest = &t->actions.at[key->longest];
    uint32_t aborted = NONE;
    for (uint32_t i = 0; i < longest->count; i++) {
        uint32_t number = elements_of(t, longest)[i];
        struct version *v = &t->versions.at[number];
        if (v->ordered) continue; /* a duplicate */
        if (is_possible(t, v->writer) && is_reordered(t, v))
            found_add(f, ANOMALY_REORDERED_APPENDS, key->reader, v->writer == key->reader ? NONE : v->writer, v->key,
                      number);
        v->ordered = true;
        *(key->last == NONE ? &key->first : &t->versions.at[key->last].next) = number;
        key->last = number;
        uint8_t outcome = t->items[v->writer].outcome;
        if (outcome == HISTORY_FAILED) aborted = v->writer;
        if (outcome != HISTORY_OK) continue;
        if (aborted != NONE) found_add(f, ANOMALY_DIRTY_UPDATE, v->writer, aborted, v->key, number);
        aborted = NONE;
    }
}

static void orders_find(struct transactions *t, struct found *f) {
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++) {
            const struct action *a = &t->actions.at[k];
            struct key *key = &t->keys.at[a->key];
            if (a->count <= (key->longest == NONE ? 0 : t->actions.at[key->longest].count)) continue;
            key->longest = k;
            key->reader = i;
        }
    }
    for (size_t i = 0; i < t->keys.count; i++)
        if (t->keys.at[i].longest != NONE) order_take(t, &t->keys.at[i], f);
}

/* ---- Dependencies ---- */

/* Appends of failed transactions are not versions in Adya's sense, so the order goes on across them. */
static void writes_connect(struct graph *g, const struct transactions *t) {
    uint32_t *last = mem_alloc(t->keys.count * sizeof *last); /* per key: the last writer in the known order */
    for (size_t key = 0; key < t->keys.count; key++) {
        last[key] = NONE;
        for (uint32_t i = t->keys.at[key].first; i != NONE; i = t->versions.at[i].next) {
            uint32_t writer = t->versions.at[i].writer;
            dependency_add(g, t, last[key], writer, WRITE_WRITE, i);
            if (is_possible(t, writer)) last[key] = writer;
        }
    }
    for (uint32_t i = 0; i < t->versions.count; i++)
        if (!t->versions.at[i].ordered)
            dependency_add(g, t, last[t->versions.at[i].key], t->versions.at[i].writer, WRITE_WRITE, i);
    free(last);
}

static void list_read_connect(struct graph *g, const struct transactions *t, uint32_t transaction,
                              const struct action *a) {
    uint32_t next = a->count ? t->versions.at[a->version].next : t->keys.at[a->key].first;
    if (a->count) dependency_add(g, t, t->versions.at[a->version].writer, transaction, WRITE_READ, a->version);
    if (next != NONE) dependency_add(g, t, transaction, t->versions.at[next].writer, READ_WRITE, next);
}

void lists_judge(struct transactions *t, struct graph *g, struct found *f) {
    orders_find(t, f);
    updates_judge(t, f);
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++) {
            const struct action *a = &t->actions.at[k];
            const struct key *key = &t->keys.at[a->key];
            if (a->writes) continue;
            elements_judge(t, i, k, f);
            internal_judge(t, i, k, f);
            if (a->count && !is_prefix(t, a, &t->actions.at[key->longest]))
                found_add(f, ANOMALY_INCOMPATIBLE_ORDER, i, key->reader, a->key, a->version);
            list_read_connect(g, t, i, a);
        }
    }
    writes_connect(g, t);
    unseen_connect(g, t);
}
