/* Removing tombstones. A tombstone may go only when no value that it deleted exists any more: not at a replica, not in
 * a hint, and not in a message under way, however late that is. No clock decides this. The key's first replica asks all
 * nodes, in waves:
 *
 *   ask      a replica agrees if its copy is this tombstone; another node, if it has no hint for the key
 *   close    the same again, and each node changes its gate
 *   remove   the replicas remove the tombstone
 *
 * A node takes a copy only if the sender names its present gate. A node's mark changes when it starts, and when it
 * takes a hint.
 *
 * Why this is safe. If all agree twice with the same marks, no node held a deleted value between its two answers, so
 * there was a moment at which no node held one. Nodes send only what they hold (invariant 3 of versions.h). So a
 * deleted value can only be in a message from before that moment, which names an old gate. Had it arrived before the
 * gate changed, it would have met the tombstone, or changed a mark. A node that starts draws a new gate, so nothing of
 * this needs the disk.
 *
 * A replica that misses the last wave keeps the tombstone. Anti-entropy spreads it again, and it is collected again. */
#include "machine/command.h"
#include "protocol/versions/versions.h"

#define BATCH_MAX 64      /* the bits of `agreed` */
#define ROUND_TICKS_MAX 8 /* of TIMER_UPKEEP; then a round may be given up */

void send_hello(struct versions *v, uint32_t slot, bool asks) {
    struct message m = {.kind = WIRE_VERSIONS_HELLO, .as.versions_hello = {v->gate, asks}};
    versions_send(v, slot, &m);
}

/* ---- every node ---- */

/* Reads under way may have gathered a deleted value, and could miss its tombstone. */
static void close_gate(struct versions *v) {
    v->gate++;
    for (uint16_t i = 0; i < v->members.count; i++)
        if (i != v->slot) send_hello(v, i, false);
    requests_reread(v);
}

static bool agrees(struct versions *v, const struct place *p, uint64_t hash) {
    struct bytes set = copy_of(v, p).set;
    if (p->rank < 0) return !set.size || mistaken(v, BUG_COLLECT_DESPITE_HINTS);
    return set.size && !version_count(set) && set_hash(set) == hash;
}

/* Its answer to a wave. */
static struct wire_versions_agree take_wave(struct versions *v, const struct wire_versions_collect *c) {
    struct reader r = reader_of(c->tombstones);
    uint64_t agreed = 0;
    for (int i = 0; i < BATCH_MAX && reader_left(&r); i++) {
        struct place p = place_of(v, read_bytes(&r));
        if (!agrees(v, &p, read_u64(&r))) {
            outbox_why(v->out, p.rank < 0 ? "still has a hint for the key" : "has another version of the key");
            continue;
        }
        agreed |= UINT64_C(1) << i;
        if (c->wave != WAVE_REMOVE || p.rank < 0) continue;
        note_vector(v, VERSION_COLLECTED, &p, copy_of(v, &p).set);
        copy_put(v, &p, (struct copy){0});
    }
    if (c->wave == WAVE_CLOSE) close_gate(v);
    return (struct wire_versions_agree){v->gate, c->round, agreed, v->mark, c->wave};
}

void on_collect(struct versions *v, const struct message *m, uint32_t slot) {
    const struct wire_versions_collect *c = &m->as.versions_collect;
    if (outbox_rejects(v->out, m, QRT_DROP_CORRUPT, c->wave < WAVE_ASK || c->wave > WAVE_REMOVE)) return;
    struct message answer = {.kind = WIRE_VERSIONS_AGREE, .as.versions_agree = take_wave(v, c)};
    if (c->wave != WAVE_REMOVE) versions_send(v, slot, &answer);
}

/* ---- the first replica ---- */

/* Sends the wave to the nodes that have not answered it. */
static void send_wave(struct versions *v) {
    struct collection *c = &v->collection;
    struct message m = {.kind = WIRE_VERSIONS_COLLECT,
                        .as.versions_collect = {v->gate, c->round, c->wave, bytes_in(&c->tombstones)}};
    for (uint16_t i = 0; i < v->members.count; i++)
        if (i != v->slot && !set_has(&c->answered, i)) versions_send(v, i, &m);
}

static void count_answer(struct collection *c, const struct wire_versions_agree *a, uint32_t slot) {
    if (c->wave == WAVE_ASK) c->marks[slot] = a->mark;
    c->agreed &= a->mark == c->marks[slot] ? a->agreed : 0;
    set_add(&c->answered, (int)slot);
}

/* The next wave is about the tombstones that all have agreed to. */
static void keep_agreed(struct collection *c) {
    struct reader r = reader_of(bytes_in(&c->tombstones));
    size_t kept = 0;
    for (uint64_t agreed = c->agreed; reader_left(&r); agreed >>= 1) {
        const uint8_t *begin = r.at;
        read_bytes(&r);
        read_u64(&r);
        if (!(agreed & 1)) continue;
        memmove(c->tombstones.data + kept, begin, (size_t)(r.at - begin));
        kept += (size_t)(r.at - begin);
    }
    c->tombstones.size = kept;
}

/* Messages wait for the disk, so an answer shows that the tombstones are durable here. A single node gets no answers,
 * and waits for its disk itself. Otherwise a crash would bring back the values of a tombstone that was collected. */
static bool goes_on_alone(const struct versions *v) {
    return v->members.count == 1 && v->stored >= v->collection.record;
}

/* Begins the next wave. With a single node, it runs the following waves too. */
static void next_wave(struct versions *v) {
    struct collection *c = &v->collection;
    do {
        keep_agreed(c);
        c->wave = c->tombstones.size ? (uint8_t)(c->wave + 1) : 0;
        if (!c->wave) return;
        c->agreed = UINT64_MAX;
        c->answered = (struct member_set){0};
        struct wire_versions_agree own =
            take_wave(v, &(struct wire_versions_collect){v->gate, c->round, c->wave, bytes_in(&c->tombstones)});
        count_answer(c, &own, v->slot);
        send_wave(v);
    } while (c->wave != WAVE_REMOVE && goes_on_alone(v));
    if (c->wave == WAVE_REMOVE) c->wave = 0;
}

void on_agree(struct versions *v, const struct wire_versions_agree *a, uint32_t slot) {
    struct collection *c = &v->collection;
    if (!c->wave || a->round != c->round || a->wave != c->wave || set_has(&c->answered, (int)slot)) return;
    count_answer(c, a, slot);
    if (set_count(&c->answered) == v->members.count) next_wave(v);
}

void collection_durable(struct versions *v) {
    if (v->collection.wave && goes_on_alone(v)) next_wave(v);
}

/* However short `upkeep` is, the two waves that are answered get a peer_timeout each. */
static bool is_given_up(const struct versions *v) {
    int64_t ticks = v->collection.age;
    return v->members.count > 1 && ticks >= ROUND_TICKS_MAX && ticks * v->options.upkeep >= 2 * v->options.peer_timeout;
}

void collection_tick(struct versions *v) {
    struct collection *c = &v->collection;
    struct place p;
    struct bytes nothing;
    if (c->wave && !is_given_up(v)) {
        c->age++;
        send_wave(v);
        return;
    }
    buffer_clear(&c->tombstones);
    for (int i = 0; i < BATCH_MAX && walk_next(v, WALK_TOMBSTONES, &v->tombstones, &p, &nothing); i++) {
        uint64_t hash = set_hash(copy_of(v, &p).set);
        append_string(&c->tombstones, p.key);
        buffer_append(&c->tombstones, &hash, sizeof hash);
    }
    c->round = ++v->numbered;
    c->record = v->written;
    c->wave = 0;
    c->age = 0;
    c->agreed = UINT64_MAX;
    next_wave(v);
}
