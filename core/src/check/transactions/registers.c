/* Registers. A read shows one version, and so its writer, but not what was there before it. Two facts about the order
 * of versions are known: nil came first, and a transaction that read a version and then wrote the key wrote a later
 * one. */
#include "check/transactions/found.h"

static void read_judge(const struct transactions *t, uint32_t transaction, uint32_t action, struct found *f) {
    const struct action *a = &t->actions.at[action];
    const struct version *v = a->version == NONE ? NULL : &t->versions.at[a->version];
    if (a->before != NONE && t->actions.at[a->before].version != a->version)
        found_add(f, ANOMALY_INTERNAL, transaction, NONE, a->key, a->version);
    if (!v || v->writer == NONE) return;
    if (v->writer == transaction && v->action > action)
        found_add(f, ANOMALY_FUTURE_READ, transaction, NONE, a->key, a->version);
    if (v->writer == transaction) return;
    if (!is_possible(t, v->writer)) found_add(f, ANOMALY_G1A, transaction, v->writer, a->key, a->version);
    if (v->passing) found_add(f, ANOMALY_G1B, transaction, v->writer, a->key, a->version);
}

static void read_connect(struct graph *g, const struct transactions *t, uint32_t transaction, const struct action *a) {
    if (a->version == NONE) return;
    const struct version *v = &t->versions.at[a->version];
    dependency_add(g, t, v->writer, transaction, WRITE_READ, a->version);
    if (v->update != NONE) dependency_add(g, t, transaction, t->versions.at[v->update].writer, READ_WRITE, v->update);
}

/* A write replaces what its transaction has read of the key, or a later version. That holds for uncommitted versions
 * too, so it shows write cycles at read uncommitted. */
static void write_connect(struct graph *g, const struct transactions *t, uint32_t transaction, const struct action *a) {
    for (uint32_t i = a->before; i != NONE && !t->actions.at[i].writes; i = t->actions.at[i].before) {
        uint32_t read = t->actions.at[i].version;
        if (read != NONE) dependency_add(g, t, t->versions.at[read].writer, transaction, WRITE_WRITE, a->version);
    }
}

void registers_judge(struct transactions *t, struct graph *g, struct found *f) {
    updates_judge(t, f);
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++) {
            if (t->actions.at[k].writes) {
                write_connect(g, t, i, &t->actions.at[k]);
                continue;
            }
            read_judge(t, i, k, f);
            read_connect(g, t, i, &t->actions.at[k]);
        }
    }
    unseen_connect(g, t);
}
