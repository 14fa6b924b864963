/* A hash of all that decides the fault engine's future. */
#include <string.h>

#include "base/hash.h"
#include "fault/engine.h"

static uint64_t bits_of(double x) {
    uint64_t b;
    memcpy(&b, &x, sizeof b);
    return b;
}

static uint64_t hash_distribution(const struct distribution *d, uint64_t hash) {
    hash = hash_fold(hash_fold(hash, d->kind), (uint64_t)d->a);
    return hash_fold(hash_fold(hash, (uint64_t)d->b), bits_of(d->shape));
}

/* What the directive does, without when: moments carry the times. */
static uint64_t directive_hash(const struct directive *d, uint16_t nodes) {
    const uint64_t fields[] = {d->id,
                               (uint64_t)d->verb << 32 | (uint64_t)d->timing << 24 | (uint64_t)d->target << 16 |
                                   (uint64_t)d->disk << 8 | d->shape,
                               (uint64_t)d->slows_disk << 3 | (uint64_t)d->one_way << 2 | (uint64_t)d->guarded << 1 |
                                   d->both,
                               (uint64_t)d->node << 32 | (uint64_t)d->from << 16 | d->to,
                               (uint64_t)(int64_t)d->effect,
                               (uint64_t)d->period,
                               (uint64_t)d->hold,
                               bits_of(d->probability),
                               d->delay.kind,
                               (uint64_t)d->delay.a,
                               (uint64_t)d->delay.b,
                               bits_of(d->delay.shape),
                               (uint64_t)d->offset_ns,
                               bits_of(d->drift_ppm),
                               d->group_count,
                               (uint64_t)d->rate};
    size_t named = (nodes > FAULT_NODES_MAX ? nodes : FAULT_NODES_MAX) + 1u;
    uint64_t hash = hash_bytes(d->group_of, named, hash_bytes(fields, sizeof fields, 0));
    if (directive_has_roles(d)) hash = hash_bytes(d->group_of + ID_OF_LEADER, 2, hash);
    for (uint16_t id = ID_OF_WORD; id <= (uint16_t)ID_OF_LAST; id++)
        if (directive_has_role(d, id)) hash = hash_fold(hash, d->words.names[id - ID_OF_WORD] + d->group_of[id]);
    if (d->clients.count) hash = hash_bytes(&d->clients, sizeof d->clients, hash);
    if (d->stream) hash = hash_fold(hash, d->stream);
    if (d->peer) hash = hash_fold(hash, d->peer);
    if (*d->name) hash = hash_bytes(d->name, strlen(d->name), hash);
    if (*d->like) hash = hash_bytes(d->like, strlen(d->like), hash);
    if (d->in_model || d->end) hash = hash_fold(hash, d->end);
    if (d->message) hash = hash_fold(hash, d->message);
    if (d->verb == FAULT_SCENE) hash = hash_bytes(&d->scene, sizeof d->scene, hash);
    if (verb_scope(d->verb) == SCOPE_ORDER)
        hash =
            hash_bytes(d->value, strlen(d->value), hash + ((uint64_t)d->timer << 10) + 2 * (uint64_t)d->draw + d->copy);
    return d->gap.kind ? hash_distribution(&d->length, hash_distribution(&d->gap, hash)) : hash;
}

static uint64_t trap_hash(const struct trap *t, uint16_t nodes) {
    const struct directive *d = &t->directive;
    const uint64_t fields[] = {directive_hash(d, nodes), (uint64_t)d->at, (uint64_t)d->until, d->count, t->caught};
    uint64_t hash = hash_bytes(t->kinds, sizeof t->kinds, hash_bytes(fields, sizeof fields, 0));
    if (d->passes) hash = hash_fold(hash, d->passes - t->passed);
    return hash_bytes(d->release, strlen(d->release), hash);
}

/* Times count from the next moment. Moments are summed, because a heap's order depends on its history. */
uint64_t faults_fingerprint(const struct faults *f) {
    uint64_t sum = 0, hash = hash_fold(f->seed, f->nodes);
    int64_t base = f->moment_count ? f->moments[0].time : 0;
    for (size_t i = 0; i < f->moment_count; i++) {
        const struct moment *m = &f->moments[i];
        const struct item *it = &f->items[m->item];
        uint64_t h = hash_fold(directive_hash(&it->d, f->nodes), (uint64_t)(m->time - base));
        h = hash_fold(h, (uint64_t)m->number << 32 | (uint64_t)m->node << 1 | m->ends);
        if (m->worst) h = hash_fold(h, m->worst);
        if (m->spent) h = hash_fold(h, 2);
        if (it->d.timing == FAULT_EVERY && it->d.until != INT64_MAX) h = hash_fold(h, (uint64_t)(it->d.until - base));
        sum += h;
    }
    for (size_t i = 0; aims_wait(f->aims) && i < f->item_count; i++)
        if (f->items[i].references && f->items[i].d.moment_count) sum += directive_hash(&f->items[i].d, f->nodes);
    for (size_t i = 0; i < f->traps.count; i++) sum += trap_hash(&f->traps.all[i], f->nodes);
    hash = aims_fingerprint(f->aims, hash_fold(hash_fold(hash, sum), f->applied_count));
    for (size_t i = 0; i < f->standing_count; i++) {
        const struct condition *c = &f->standing[i];
        hash = hash_fold(hash, directive_hash(&f->items[c->item].d, f->nodes));
        hash = hash_fold(hash, (uint64_t)c->number << 32 | (uint64_t)c->leader << 1 | c->open);
        hash = hash_fold(hash, c->random);
        for (size_t w = 0; w < SIM_NODE_WORDS; w++)
            if (c->freed[w]) hash = hash_fold(hash_fold(hash, w), c->freed[w]);
    }
    return hash;
}
