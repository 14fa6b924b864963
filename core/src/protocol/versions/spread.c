/* How writes reach the replicas that their coordinator did not reach.
 *
 * Hinted hand-off (Dynamo, section 4.6): a node offers each of its hints to the key's replicas, and removes it when all
 * have it.
 *
 * Anti-entropy (section 4.7): two nodes have a hash tree over the keys that both are replicas of. Its leaves are arcs
 * of the ring. A node's hash is the sum of those below it, so a write changes one number. The nodes descend in turn
 * where they differ:
 *
 *   A: the 16 branches --> B: the 16 leaves of a branch --> A: the keys of a leaf --> B: the copies that A does not
 *   have
 *
 * So A fetches from B. B fetches from A when it begins an exchange itself. */
#include <stdlib.h>

#include "base/order.h"
#include "protocol/versions/versions.h"

#define SENT_MAX 64      /* copies for one timer, or one leaf */
#define LISTED_MAX 65536 /* keys of one leaf */

/* Nodes of a hash tree are numbered level by level, from the root. */
#define FIRST_BRANCH 1u
#define FIRST_LEAF (FIRST_BRANCH + FAN_OUT)

/* ---- hints ---- */

static uint32_t stored_by(struct bytes hint) {
    struct reader r = reader_of(hint);
    return read_u32(&r);
}

void hints_send(struct versions *v) {
    struct place p;
    struct bytes hint;
    for (int n = 0; n < SENT_MAX && walk_next(v, WALK_HINTS, &v->hints, &p, &hint); n++)
        for (int i = 0; i < v->options.copies; i++)
            if (!(stored_by(hint) >> i & 1) && !v->peers[p.replicas[i]].suspected) send_copy(v, p.replicas[i], &p, 0);
}

void hint_stored(struct versions *v, const struct wire_versions_stored *s, uint32_t slot) {
    if (!v->hints.count || s->request) return;
    struct place p = place_of(v, s->key);
    struct bytes hint;
    int rank = place_rank(v, &p, slot);
    if (rank < 0 || !tree_get(&v->hints, name_of(v, &p), &hint)) return;
    if (s->hash != set_hash(copy_of(v, &p).set) || requests_write(v, p.key)) return; /* it has changed, or is in use */
    uint32_t stored = stored_by(hint) | 1u << rank;
    if (stored == (1u << v->options.copies) - 1)
        copy_put(v, &p, (struct copy){0});
    else
        tree_put(&v->hints, name_of(v, &p), bytes_of(&stored, sizeof stored));
}

/* ---- hash trees ---- */

/* The hash of a branch or a leaf. */
static uint64_t tree_hash(const struct versions *v, uint32_t slot, uint32_t node) {
    const uint64_t *leaves = &v->leaves[slot * LEAVES];
    uint64_t sum = 0;
    if (node >= FIRST_LEAF) return leaves[node - FIRST_LEAF];
    for (uint32_t i = 0; i < FAN_OUT; i++) sum += leaves[(node - FIRST_BRANCH) * FAN_OUT + i];
    return sum;
}

struct leaf { /* goes through the keys that two nodes share in a leaf */
    struct tree_cursor cursor;
    uint8_t arc;
    uint32_t slot;
    struct place place;
    uint64_t hash;
};

static void leaf_open(const struct versions *v, struct leaf *l, uint32_t slot, uint32_t node) {
    l->arc = (uint8_t)(node - FIRST_LEAF);
    l->slot = slot;
    tree_seek(&v->copies, bytes_of(&l->arc, 1), &l->cursor);
}

static bool leaf_next(const struct versions *v, struct leaf *l) {
    struct bytes name, value;
    while (tree_next(&l->cursor, &name, &value) && name.data[0] == l->arc) {
        l->place = place_of(v, key_of_name(name));
        if (l->place.rank < 0 || place_rank(v, &l->place, l->slot) < 0) continue;
        l->hash = copy_hash(l->place.position, copy_in(value).set);
        return true;
    }
    return false;
}

static void send_hashes(struct versions *v, uint32_t slot, uint32_t node) {
    struct leaf l;
    buffer_clear(&v->text);
    for (uint32_t i = 1; node < FIRST_LEAF && i <= FAN_OUT; i++) {
        uint64_t hash = tree_hash(v, slot, node * FAN_OUT + i);
        buffer_append(&v->text, &hash, sizeof hash);
    }
    if (node >= FIRST_LEAF) leaf_open(v, &l, slot, node);
    for (int n = 0; node >= FIRST_LEAF && n < LISTED_MAX && leaf_next(v, &l); n++)
        buffer_append(&v->text, &l.hash, sizeof l.hash);
    struct message m = {.kind = WIRE_VERSIONS_HASHES,
                        .as.versions_hashes = {v->gate, (uint16_t)node, bytes_in(&v->text)}};
    versions_send(v, slot, &m);
}

static void send_missing(struct versions *v, uint32_t slot, uint32_t node, struct bytes hashes) {
    size_t count = hashes.size / sizeof(uint64_t);
    struct leaf l;
    buffer_clear(&v->text);
    void *theirs = buffer_extend(&v->text, hashes.size);
    if (count) memcpy(theirs, hashes.data, hashes.size);
    sort_stable(theirs, count, sizeof l.hash, order_u64);
    leaf_open(v, &l, slot, node);
    for (int sent = 0; sent < SENT_MAX && leaf_next(v, &l);) {
        if (bsearch(&l.hash, theirs, count, sizeof l.hash, order_u64)) continue;
        send_copy(v, slot, &l.place, 0);
        sent++;
    }
}

void on_hashes(struct versions *v, const struct message *m, uint32_t slot) {
    const struct wire_versions_hashes *h = &m->as.versions_hashes;
    bool leaf = h->below >= FIRST_LEAF;
    bool sound = leaf ? h->below < FIRST_LEAF + LEAVES && h->hashes.size % sizeof(uint64_t) == 0
                      : h->hashes.size == FAN_OUT * sizeof(uint64_t);
    if (outbox_rejects(v->out, m, QRT_DROP_CORRUPT, !sound)) return;
    if (leaf) send_missing(v, slot, h->below, h->hashes);
    struct reader r = reader_of(h->hashes);
    for (uint32_t i = 1; !leaf && i <= FAN_OUT; i++)
        if (read_u64(&r) != tree_hash(v, slot, h->below * FAN_OUT + i)) send_hashes(v, slot, h->below * FAN_OUT + i);
}

/* Begins an exchange with the next node, in round-robin order. */
void anti_entropy_begin(struct versions *v) {
    v->partner = (uint16_t)((v->partner + 1) % v->members.count);
    if (v->partner == v->slot) v->partner = (uint16_t)((v->partner + 1) % v->members.count);
    if (v->partner != v->slot) send_hashes(v, v->partner, 0);
}
