/* Multi-Paxos: checkpoints, compaction, and snapshots for nodes that lack compacted entries.
 *
 * A node that asks for entries that are compacted away is sent the first chunk of the newest checkpoint, and fetches
 * the others one by one, whatever checkpoints are taken meanwhile. The checksum identifies the snapshot, so a partial
 * transfer can resume with a different sender.
 *
 * A checkpoint's meta: u64 prefix hash, u64 promised, u8 learns, u64 life: what must outlive the records that it makes
 * superfluous. Where members have changed, a head follows: u64 index of the configuration, the configuration. A peer is
 * sent that head before the machine's bytes, in messages of their own kind.
 *
 * While a peer's snapshot is being made durable (restoring) no entry is taken. Conflicting entries are truncated
 * durably first, so the log and the snapshot are consistent after any crash. */
#include "protocol/multi_paxos/multi_paxos.h"

#include "base/check.h"

#define META_MAX (25 + 8 + CONFIGURATION_MAX)

/* ---- taking checkpoints ---- */

/* Returns false if the head is damaged. */
static bool head_read(const struct multi *p, struct reader *in, struct configuration *c) {
    uint64_t index = read_u64(in);
    bool sound = configuration_read(c, &p->members, in);
    c->index = index;
    return sound && index;
}

/* FX_CHECKPOINT or FX_RESTORE, with the meta that the checkpoint shall carry. */
static void add_checkpoint(struct multi *p, uint8_t kind, struct multi_place end, uint64_t hash,
                           const struct configuration *config, struct blob *blob) {
    uint8_t meta[META_MAX];
    struct writer w = writer_of(meta, sizeof meta);
    write_u64(&w, hash);
    write_u64(&w, p->promised);
    write_u8(&w, p->learns);
    write_u64(&w, p->life);
    if (config->index && !multi_errs(p, MULTI_SNAPSHOT_WITHOUT_CONFIG)) {
        write_u64(&w, config->index);
        configuration_write(config, &p->members, &w);
    }
    struct effect *e = outbox_add(p->out, kind);
    e->index = end.index;
    e->term = end.ballot;
    e->d = hash;
    e->blob = blob;
    e->size = (uint32_t)(w.at - meta);
    e->offset = (uint32_t)p->out->arena.size;
    buffer_append(&p->out->arena, meta, e->size);
}

static uint64_t checksum_of(struct bytes head, const struct blob *blob) {
    uint64_t hash = blob ? blob->hash : 0;
    return head.size ? hash_bytes(head.data, head.size, hash) : hash;
}

/* A checkpoint is due after enough entries or enough bytes. */
static bool is_due(const struct multi *p) {
    if (__builtin_expect(multi_owes_checkpoint(p), 0)) return true;
    if (p->applied >= p->snapshot.index + (uint64_t)p->options.snapshot_threshold) return true;
    if (p->log.last_end - p->log.base_end < (uint64_t)p->options.snapshot_bytes) return false;
    uint64_t since = p->snapshot.index > p->log.base ? p->snapshot.index : p->log.base;
    return p->applied > since && log_bytes(&p->log, since, p->applied) >= (uint64_t)p->options.snapshot_bytes;
}

void multi_maybe_checkpoint(struct multi *p) {
    if (__builtin_expect(p->options.snapshot_interval > 0 && !p->timed && p->applied > 0, 0)) {
        outbox_timer(p->out, MULTI_TIMER_CHECKPOINT, p->options.snapshot_interval);
        p->timed = true;
    }
    if (p->snapshotting || p->restoring || !is_due(p)) return;
    p->snapshotting = true;
    add_checkpoint(p, FX_CHECKPOINT, (struct multi_place){log_term(&p->log, p->applied), p->applied},
                   log_hash(&p->log, p->applied), configurations_at(&p->configs, p->applied), NULL);
}

void multi_want_checkpoint(struct multi *p) {
    p->wanted = p->applied;
    if (multi_owes_checkpoint(p)) multi_maybe_checkpoint(p);
}

/* A leader keeps what its learners need next. Else a busy log would overtake each snapshot, and they would never catch
 * up. */
static void compact(struct multi *p, uint64_t index) {
    uint64_t keep = (uint64_t)p->options.snapshot_keep, most = (uint64_t)p->options.snapshot_bytes / 4;
    uint64_t to = index > keep ? index - keep : 0;
    for (uint16_t i = 0; multi_leads(p) && i < p->members.count; i++) {
        const struct multi_peer *peer = &p->peers[i];
        uint64_t has = peer->sent.index > peer->match ? peer->sent.index : peer->match;
        if (has >= p->log.base && has < to && set_has(&configurations_at(&p->configs, p->log.last)->learners, i))
            to = has;
    }
    if (to < p->log.base) to = p->log.base;
    while (to < index && log_bytes(&p->log, to, index) > most) to++;
    if (to > p->log.base) log_compact(&p->log, to);
    configurations_compact(&p->configs, p->log.base);
}

/* ---- after a snapshot has replaced the machine ---- */

static void begin_log(struct multi *p, const struct configuration *config) {
    log_reset(&p->log, p->snapshot.index, p->snapshot.ballot, p->snapshot.hash);
    configurations_reset(&p->configs, config);
    multi_use_config(p);
}

/* The log restarts after the snapshot. try_install has already truncated the conflicting entries. */
static void restored(struct multi *p, const struct configuration *config) {
    const struct multi_snapshot *s = &p->snapshot;
    log_orphan(&p->log, p->applied + 1, p->log.last, p->out, p->leader);
    begin_log(p, config);
    multi_cut_pending(p, s->index);
    if (p->durable < s->index) p->durable = s->index;
    p->restoring = 0;
    p->applied = s->index;
    if (p->commit < s->index) {
        p->commit = s->index;
        outbox_note(p->out, QRT_KIND_COMMIT, 0, 0, p->promised, s->index, 0, s->hash);
    }
    p->asked = false;
    if (p->learns) multi_maybe_caught_up(p);
    if (p->taking)
        multi_taken(p, s->index);
    else
        multi_ask(p);
}

static void try_install(struct multi *p);

/* A checkpoint is durable: our own, a peer's, or, during recovery, the one found. */
void multi_on_checkpoint(struct multi *p, const struct event *e) {
    struct reader in = reader_of(e->as.checkpoint.meta);
    uint64_t hash = read_u64(&in), promised = read_u64(&in);
    bool learns = read_u8(&in);
    uint64_t life = read_u64(&in);
    struct bytes head = bytes_of(in.at, reader_left(&in));
    struct configuration config = configuration_first(&p->members, p->quorum.nodes);
    if (in.failed || (head.size && !head_read(p, &in, &config))) {
        outbox_reject(p->out, NULL, QRT_DROP_CORRUPT);
        p->gap = true;
        return;
    }
    blob_unref(&p->head);
    blob_unref(&p->blob);
    p->head = head.size ? blob_new(head) : NULL;
    p->blob = blob_ref(e->as.checkpoint.blob);
    p->snapshot = (struct multi_snapshot){
        e->as.checkpoint.index,     e->as.checkpoint.term, hash, (uint64_t)head.size + blob_bytes(p->blob).size,
        checksum_of(head, p->blob), head.size > 0};
    if (e->as.checkpoint.recovered) {
        multi_recall(p, promised, learns, life);
        begin_log(p, &config);
        p->commit = p->applied = p->snapshot.index;
    } else if (p->restoring == p->snapshot.index) {
        restored(p, &config);
    } else {
        p->snapshotting = false;
        compact(p, p->snapshot.index);
        try_install(p);
        if (multi_owes_checkpoint(p)) multi_maybe_checkpoint(p);
    }
}

/* ---- sending ---- */

/* The snapshot and the promise for this request are durable, so the chunk need not wait for pending writes. */
static void send_part(struct multi *p, int slot, uint64_t offset) {
    const struct multi_peer *peer = &p->peers[slot];
    const struct multi_snapshot *s = &peer->sent;
    uint64_t head = blob_bytes(peer->head).size, size = (offset < head ? head : s->total) - offset;
    if (size > (uint64_t)p->options.chunk_size) size = (uint64_t)p->options.chunk_size;
    struct message m = {.kind = s->headed ? WIRE_MULTI_SNAPSHOT_MEMBERS : WIRE_MULTI_SNAPSHOT,
                        .as.multi_snapshot = {.ballot = p->promised,
                                              .index = s->index,
                                              .index_ballot = s->ballot,
                                              .hash = s->hash,
                                              .total = s->total,
                                              .checksum = s->checksum,
                                              .offset = offset}};
    if (size)
        m.as.multi_snapshot.data =
            bytes_of(offset < head ? peer->head->data + offset : peer->blob->data + (offset - head), (size_t)size);
    outbox_send(p->out, p->members.ids[slot], &m, FX_BEFORE_DURABLE, p->promised, s->index);
}

/* A transfer keeps its snapshot. Otherwise, with a busy log, a newer snapshot would replace each one before it
 * arrived. */
void multi_send_snapshot(struct multi *p, int slot, uint64_t place) {
    struct multi_peer *peer = &p->peers[slot];
    if (!p->snapshot.index) return;
    if (peer->sent.index <= place) {
        blob_unref(&peer->head);
        blob_unref(&peer->blob);
        peer->sent = p->snapshot;
        peer->head = blob_ref(p->head);
        peer->blob = blob_ref(p->blob);
    }
    send_part(p, slot, 0);
}

void multi_drop_sent(struct multi *p) {
    for (uint16_t i = 0; i < p->members.count; i++) {
        blob_unref(&p->peers[i].head);
        blob_unref(&p->peers[i].blob);
        p->peers[i].sent = (struct multi_snapshot){0};
    }
}

void multi_on_fetch(struct multi *p, const struct message *m, int slot) {
    const struct wire_multi_fetch *q = &m->as.multi_fetch;
    const struct multi_snapshot *s = &p->peers[slot].sent;
    if (q->ballot != p->promised || p->learns) return;
    p->peers[slot].fetched = q->offset;
    if (s->index && q->index == s->index && q->checksum == s->checksum && q->offset <= s->total)
        send_part(p, slot, q->offset);
    else
        multi_send_snapshot(p, slot, 0);
}

/* ---- receiving ---- */

void multi_fetch(struct multi *p) {
    struct message m = {.kind = WIRE_MULTI_FETCH,
                        .as.multi_fetch = {.ballot = p->promised,
                                           .index = p->incoming.index,
                                           .checksum = p->incoming.checksum,
                                           .offset = p->stream.size}};
    outbox_send(p->out, multi_source(p), &m, FX_BEFORE_DURABLE, p->promised, p->incoming.index);
}

static void drop_incoming(struct multi *p) {
    buffer_free(&p->stream);
    p->incoming = (struct multi_snapshot){0};
    p->fetching = false;
}

/* Once the stream is complete and its checksum is right, the snapshot replaces the machine. */
static void try_install(struct multi *p) {
    struct multi_snapshot s = p->incoming;
    if (!s.index || p->stream.size < s.total || p->snapshotting || p->restoring) return;
    bool own = multi_leads(p) || (p->role == QRT_ROLE_CANDIDATE && !p->taking); /* our ballot depends on our log */
    if (s.index <= p->commit || own) { /* it became obsolete in transit, or while it waited */
        drop_incoming(p);
        return;
    }
    struct configuration config = {0};
    struct reader in = reader_of(bytes_of(p->stream.data, p->stream.size));
    bool sound = !s.headed || (head_read(p, &in, &config) && config.index <= s.index);
    struct blob *blob = blob_new(bytes_of(in.at, reader_left(&in)));
    sound = sound && checksum_of(bytes_of(p->stream.data, p->stream.size - blob->size), blob) == s.checksum;
    drop_incoming(p);
    if (!sound) {
        blob_unref(&blob);
        outbox_note(p->out, QRT_KIND_REJECT, QRT_DROP_CORRUPT, p->leader, 0, 0, 0, 0);
        return;
    }
    if (log_has(&p->log, s.index)) multi_truncate(p, s.index);
    multi_save(p);
    p->restoring = s.index;
    add_checkpoint(p, FX_RESTORE, (struct multi_place){s.ballot, s.index}, s.hash, &config, blob);
}

static bool is_sound(const struct wire_multi_snapshot *q) {
    return q->ballot <= MULTI_NUMBER_MAX && q->index && q->index <= MULTI_NUMBER_MAX && q->index_ballot <= q->ballot &&
           q->total <= MULTI_SNAPSHOT_MAX && q->offset <= q->total && q->data.size <= q->total - q->offset;
}

static bool is_same(const struct multi_snapshot *s, const struct wire_multi_snapshot *q) {
    return s->index == q->index && s->ballot == q->index_ballot && s->total == q->total && s->checksum == q->checksum;
}

void multi_on_snapshot(struct multi *p, const struct message *m) {
    const struct wire_multi_snapshot *q = &m->as.multi_snapshot;
    if (outbox_rejects(p->out, m, QRT_DROP_CORRUPT, !is_sound(q))) return;
    if (q->ballot != p->promised || multi_source(p) != m->from || p->restoring || q->index <= p->commit) return;
    if (log_has(&p->log, q->index) &&
        log_term(&p->log, q->index) == q->index_ballot) { /* we only lacked the news that it is chosen */
        p->asked = false;
        multi_commit(p, q->index, 0);
        multi_ask(p);
        return;
    }
    bool goes_on = p->fetching && is_same(&p->incoming, q);
    silence_begin(&p->silence, p->now);
    if (!is_same(&p->incoming, q)) {
        drop_incoming(p);
        p->incoming = (struct multi_snapshot){q->index, q->index_ballot, q->hash,
                                              q->total, q->checksum,     m->kind == WIRE_MULTI_SNAPSHOT_MEMBERS};
    }
    p->fetching = true;
    if (q->offset == p->stream.size && q->data.size)
        buffer_append(&p->stream, q->data.data, q->data.size);
    else if (goes_on) /* a duplicate */
        return;
    if (p->stream.size < q->total)
        multi_fetch(p);
    else
        try_install(p);
}
