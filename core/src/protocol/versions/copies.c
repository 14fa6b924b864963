/* What a node holds: its copies of keys, in memory and in records.
 *
 * A record has a key's whole copy, so the last record of a key is all that counts. To shorten the log, the node writes
 * all its copies again, some at a time, and then takes a checkpoint without content: it tells the store that older
 * records may go. */
#include "protocol/versions/versions.h"

/* on disk; never renumber */
enum { RECORD_COPY = 1, RECORD_EMPTY = 2 }; /* RECORD_EMPTY voids all earlier records */

#define POSITION_SIZE 8u
#define ANNOUNCED_MAX 1024 /* events in one step */
#define REWRITTEN_MAX 256  /* copies in one step */
#define REWRITE_AFTER 256  /* records beyond three for each copy */

/* ---- places ---- */

int place_rank(const struct versions *v, const struct place *p, uint32_t slot) {
    for (int i = 0; i < v->options.copies; i++)
        if (p->replicas[i] == slot) return i;
    return -1;
}

struct place place_of(const struct versions *v, struct bytes key) {
    struct place p = {.key = key, .position = ring_hash_text(&v->ring, key)};
    (void)!ring_replicas(&v->ring, p.position, (uint32_t)v->options.copies, p.replicas, NULL);
    p.rank = place_rank(v, &p, v->slot);
    return p;
}

struct bytes name_of(struct versions *v, const struct place *p) {
    uint64_t position = __builtin_bswap64(p->position);
    buffer_clear(&v->name);
    buffer_append(&v->name, &position, POSITION_SIZE);
    buffer_append(&v->name, p->key.data, p->key.size);
    return bytes_in(&v->name);
}

struct bytes key_of_name(struct bytes name) {
    return bytes_of(name.data + POSITION_SIZE, name.size - POSITION_SIZE);
}

bool walk_next(struct versions *v, enum walk w, const struct tree *t, struct place *p, struct bytes *value) {
    struct buffer *at = &v->walks[w];
    struct tree_cursor cursor;
    struct bytes name;
    tree_seek(t, bytes_in(at), &cursor);
    buffer_clear(at);
    if (!tree_next(&cursor, &name, value)) return false;
    buffer_append(at, name.data, name.size);
    buffer_append(at, "", 1); /* the least name after it */
    *p = place_of(v, key_of_name(bytes_of(at->data, name.size)));
    return true;
}

/* ---- events ---- */

void note_key(struct versions *v, uint8_t what, const struct place *p, uint64_t term, uint64_t link, uint64_t value) {
    outbox_note(v->out, QRT_KIND_VERSION, what, 0, term, p->position >> 16, link, value);
}

void note_vector(struct versions *v, uint8_t what, const struct place *p, struct bytes set) {
    struct dot d;
    for (struct reader r = version_vector(set); version_next_dot(&r, &d);) note_key(v, what, p, d.counter, d.actor, 0);
}

void note_siblings(struct versions *v, uint8_t what, const struct place *p, struct bytes set, struct bytes except) {
    struct sibling s;
    for (struct reader r = version_siblings(set); version_next_sibling(&r, &s);)
        if (!version_has(except, s.dot)) note_key(v, what, p, 0, 0, write_id(&s));
}

static void note_change(struct versions *v, const struct place *p, struct bytes before, struct bytes after) {
    note_siblings(v, VERSION_HELD, p, after, before);
    note_siblings(v, after.size ? VERSION_DROPPED : VERSION_HANDED_OFF, p, before, after);
    note_key(v, p->rank < 0 ? VERSION_HINT : VERSION_COPY, p, version_count(after), (uint64_t)v->options.copies,
             set_hash(after));
}

/* ---- copies ---- */

struct copy copy_in(struct bytes value) {
    struct reader r = reader_of(value);
    uint64_t actor = read_u64(&r);
    return (struct copy){actor, bytes_of(r.at, reader_left(&r))};
}

struct copy copy_of(struct versions *v, const struct place *p) {
    struct bytes value;
    return tree_get(&v->copies, name_of(v, p), &value) ? copy_in(value) : (struct copy){0};
}

uint64_t copy_hash(uint64_t position, struct bytes set) {
    return set.size ? hash_bytes(set.data, set.size, position) : 0;
}

static void put_or_delete(struct tree *t, struct bytes name, bool there, struct bytes value) {
    if (there)
        tree_put(t, name, value);
    else
        tree_delete(t, name);
}

/* Updates the copy in memory, and everything derived from it. */
static void keep(struct versions *v, const struct place *p, struct copy c) {
    static const uint32_t nobody = 0;
    uint64_t change = copy_hash(p->position, c.set) - copy_hash(p->position, copy_of(v, p).set);
    struct bytes name = name_of(v, p);
    for (int i = 0; p->rank >= 0 && i < v->options.copies; i++)
        v->leaves[p->replicas[i] * LEAVES + (p->position >> 56)] += change;
    if (p->rank < 0) put_or_delete(&v->hints, name, c.set.size, bytes_of(&nobody, sizeof nobody));
    if (p->rank == 0) put_or_delete(&v->tombstones, name, c.set.size && !version_count(c.set), bytes_text(""));
    buffer_clear(&v->value);
    buffer_append(&v->value, &c.actor, sizeof c.actor);
    buffer_append(&v->value, c.set.data, c.set.size);
    put_or_delete(&v->copies, name, c.set.size, bytes_in(&v->value));
}

static void save(struct versions *v, uint8_t kind, struct bytes key, struct copy c) {
    size_t size = 25 + (size_t)key.size + c.set.size;
    struct writer w = writer_of(outbox_persist(v->out, size, ++v->written, 0), size);
    write_u8(&w, kind);
    write_u64(&w, v->written);
    write_u64(&w, c.actor);
    write_bytes(&w, key);
    write_bytes(&w, c.set);
}

void copy_put(struct versions *v, const struct place *p, struct copy c) {
    note_change(v, p, copy_of(v, p).set, c.set);
    save(v, RECORD_COPY, p->key, c);
    keep(v, p, c);
    if (p->rank < 0 && c.set.size) v->mark++;
    if (!c.set.size) v->fresh = false;
}

void send_copy(struct versions *v, uint32_t slot, const struct place *p, uint64_t request) {
    struct message m = {.kind = WIRE_VERSIONS_COPY,
                        .as.versions_copy = {v->gate, v->peers[slot].gate, request, p->key, copy_of(v, p).set}};
    versions_send(v, slot, &m);
}

void on_copy(struct versions *v, const struct message *m, uint32_t slot) {
    const struct wire_versions_copy *c = &m->as.versions_copy;
    bool sound = c->key.size <= VERSION_KEY_MAX && version_set_is_sound(c->set);
    if (outbox_rejects(v->out, m, QRT_DROP_CORRUPT, !sound)) return;
    if (c->pass != v->gate && !mistaken(v, BUG_COLLECT_WITHOUT_GATE)) {
        outbox_why(v->out, "has restarted or begun to remove tombstones since");
        send_hello(v, slot, false); /* the sender learns the gate, and sends what it has now */
        return;
    }
    struct place p = place_of(v, c->key);
    struct copy own = copy_of(v, &p);
    version_join(own.set, c->set, &v->joined);
    if (v->joined.size > SET_MAX) { /* both copies stay unchanged until a client replaces some siblings */
        outbox_why(v->out, "has no room for more siblings");
        note_key(v, VERSION_OVERSIZED, &p, 0, 0, 0);
        return;
    }
    if (!bytes_equal(bytes_in(&v->joined), own.set)) copy_put(v, &p, (struct copy){own.actor, bytes_in(&v->joined)});
    struct message stored = {.kind = WIRE_VERSIONS_STORED,
                             .as.versions_stored = {v->gate, c->request, set_hash(c->set), c->key}};
    if (c->request || place_rank(v, &p, slot) < 0) versions_send(v, slot, &stored); /* of a write, or a hint */
}

/* ---- recovery ---- */

static void forget_all(struct versions *v) {
    tree_free(&v->copies);
    tree_free(&v->hints);
    tree_free(&v->tombstones);
    v->copies = v->hints = v->tombstones = (struct tree){0};
    memset(v->leaves, 0, v->members.count * LEAVES * sizeof *v->leaves);
}

void copies_recall(struct versions *v, struct bytes record) {
    struct reader r = reader_of(record);
    uint8_t kind = read_u8(&r);
    uint64_t number = read_u64(&r);
    read_u64(&r); /* the actor, which earlier releases use again; see invariant 1 */
    struct bytes key = read_bytes(&r), set = read_bytes(&r);
    bool sound = !r.failed && (kind == RECORD_COPY || kind == RECORD_EMPTY) && key.size <= VERSION_KEY_MAX &&
                 set.size <= SET_MAX && version_set_is_sound(set);
    if (outbox_rejects(v->out, NULL, QRT_DROP_CORRUPT, !sound)) return;
    struct place p = place_of(v, key);
    if (number > v->written) v->written = number;
    if (kind == RECORD_EMPTY)
        forget_all(v);
    else
        keep(v, &p, (struct copy){0, set});
}

/* The intact part of a damaged log is an earlier state: its counters were used since, and its values may have been
 * deleted by tombstones that are gone. So a damaged disk is treated as wiped. */
void copies_start(struct versions *v, uint8_t how) {
    v->stored = v->written;
    v->fresh = how != QRT_START_RECOVERED;
    if (start_forgot(how)) {
        forget_all(v);
        save(v, RECORD_EMPTY, (struct bytes){0}, (struct copy){0});
    }
    copies_announce(v);
}

/* Notes the recovered copies in the trace, because checkers see only events and cannot see the disk. */
void copies_announce(struct versions *v) {
    struct place p;
    struct bytes value;
    while (v->out->effects.count < ANNOUNCED_MAX) {
        if (!walk_next(v, WALK_ANNOUNCE, &v->copies, &p, &value)) {
            outbox_note(v->out, QRT_KIND_VERSION, VERSION_RECOVERED, 0, 0, 0, 0, 0);
            return;
        }
        note_change(v, &p, (struct bytes){0}, copy_in(value).set);
    }
    outbox_timer(v->out, TIMER_ANNOUNCE, 0);
}

void copies_rewrite(struct versions *v) {
    struct place p;
    struct bytes value;
    if (v->saving || (!v->rewriting && v->written - v->saved < 3 * v->copies.count + REWRITE_AFTER)) return;
    if (!v->rewriting) v->rewriting = v->written;
    for (int i = 0; i < REWRITTEN_MAX; i++) {
        if (!walk_next(v, WALK_REWRITE, &v->copies, &p, &value)) {
            outbox_add(v->out, FX_CHECKPOINT)->index = v->rewriting; /* the store flushes the records first */
            v->saving = true;
            return;
        }
        save(v, RECORD_COPY, p.key, copy_in(value));
    }
}
