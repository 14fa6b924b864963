/* What lists and registers have in common. See found.h. */
#include <stdlib.h>

#include "check/transactions/found.h"

void found_add(struct found *f, enum anomaly anomaly, uint32_t transaction, uint32_t other, uint32_t key,
               uint32_t version) {
    if (f->counts[anomaly]) return;
    f->steps[anomaly] = mem_zero(2, sizeof(struct step));
    f->steps[anomaly][0] = (struct step){transaction, version, key, 0};
    f->steps[anomaly][1] = (struct step){other, version, key, 0};
    f->counts[anomaly] = other == NONE ? 1 : 2;
}

void found_free(struct found *f) {
    for (int i = 0; i < ANOMALY_KINDS; i++) free(f->steps[i]);
    *f = (struct found){0};
}

void dependency_add(struct graph *g, const struct transactions *t, uint32_t from, uint32_t to, enum relation relation,
                    uint32_t version) {
    if (from != to && is_possible(t, from) && is_possible(t, to)) graph_add(g, from, to, relation, version);
}

/* Finds the version that the transaction read just before this write. False if it has not read the key since its
 * previous write. */
static bool update_read(const struct transactions *t, const struct action *a, uint32_t *version) {
    const struct action *write = a;
    while (a->before != NONE && !t->actions.at[a->before].writes) a = &t->actions.at[a->before];
    *version = a->version;
    return a != write && a->version != write->version;
}

void updates_judge(struct transactions *t, struct found *f) {
    for (uint32_t i = 0; i < t->count; i++) {
        if (!t->items[i].committed) continue;
        for (uint32_t k = t->items[i].first; k < actions_end(t, i); k++) {
            const struct action *a = &t->actions.at[k];
            uint32_t read;
            if (!a->writes || !update_read(t, a, &read)) continue;
            uint32_t *update = read == NONE ? &t->keys.at[a->key].update : &t->versions.at[read].update;
            if (*update == NONE)
                *update = a->version;
            else
                found_add(f, ANOMALY_LOST_UPDATE, t->versions.at[*update].writer, i, a->key, read);
        }
    }
}

/* Visits one transaction in a sweep. It has missed the unordered writes of all transactions that the sweep visited
 * earlier. */
static void unseen_visit(struct graph *g, struct transactions *t, uint32_t transaction) {
    for (uint32_t i = t->items[transaction].first; i < actions_end(t, transaction); i++) {
        const struct action *a = &t->actions.at[i];
        const struct key *key = &t->keys.at[a->key];
        if (!a->writes && a->version == key->last && key->head != NONE)
            graph_add(g, transaction, key->head, READ_WRITE, NONE);
    }
    for (uint32_t i = t->items[transaction].first; i < actions_end(t, transaction); i++) {
        const struct action *a = &t->actions.at[i];
        if (a->writes && !t->versions.at[a->version].ordered && is_possible(t, transaction))
            t->keys.at[a->key].head = graph_link(g, transaction, a->version, t->keys.at[a->key].head);
    }
}

/* One sweep connects each transaction to later ones, the other to earlier ones, so that no transaction gets an edge to
 * itself. */
void unseen_connect(struct graph *g, struct transactions *t) {
    for (uint32_t i = (uint32_t)t->count; i-- > 0;) unseen_visit(g, t, i);
    for (size_t i = 0; i < t->keys.count; i++) t->keys.at[i].head = NONE;
    for (uint32_t i = 0; i < t->count; i++) unseen_visit(g, t, i);
}
