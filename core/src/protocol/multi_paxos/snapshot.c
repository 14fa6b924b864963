/* Multi-Paxos: checkpoints, compaction, and snapshots for nodes that lack compacted entries.
 *
 * A node that asks for entries that are compacted away is offered the newest checkpoint, and fetches its chunks,
 * whatever checkpoints are taken meanwhile. It keeps a window of requests open (shared/flow.h), and the sender answers
 * each with one chunk. The checksum identifies the snapshot, so a partial transfer can resume with a different sender.
 *
 * To learn whether chunks are lost or only slow, the node requests the end of the snapshot: its last byte and no byte,
 * in turns. The size of the answer tells which question it belongs to.
 *
 * A checkpoint's meta: u64 prefix hash, u64 promised, u8 learns, u64 life: what must outlive the records that it makes
 * superfluous. Where members have changed, a head follows: u64 index of the configuration, the configuration. A peer is
 * sent that head before the machine's bytes, in messages of their own kind.
 *
 * While a peer's snapshot is being made durable (restoring) no entry is taken. Conflicting entries are truncated
 * durably first, so the log and the snapshot are consistent after any crash. */
#include "protocol/multi_paxos/multi_paxos.h"

#include "base/check.h"
#include "protocol/shared/compaction.h"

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
    e->a = multi_source(p);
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

static bool is_due(const struct multi *p) {
    return multi_owes_checkpoint(p) || compaction_is_due(&p->log, p->applied, p->snapshot.index, p->snapshot.total,
                                                         p->options.snapshot_threshold, p->options.snapshot_bytes);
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

static void compact(struct multi *p) {
    struct compaction c = compaction_begin(&p->log, p->snapshot.index, p->snapshot.total, p->options.snapshot_keep,
                                           p->options.snapshot_bytes);
    for (uint16_t i = 0; multi_leads(p) && i < p->members.count; i++) {
        const struct multi_peer *peer = &p->peers[i];
        struct compaction_member m = {.has = peer->sent.index > peer->match ? peer->sent.index : peer->match,
                                      .lags = peer->lags,
                                      .learns = set_has(&p->config.learners, i),
                                      .heard = p->now - peer->heard_mono < p->options.election_timeout};
        if (set_has(&p->present, i)) compaction_spare(&c, m);
    }
    if (c.to > p->log.base) log_compact(&p->log, c.to);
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
    p->restoring = p->skimmed.index = 0;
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
        compact(p);
        try_install(p);
        if (multi_owes_checkpoint(p)) multi_maybe_checkpoint(p);
    }
}

void multi_drop_checkpoint(struct multi *p) {
    p->snapshotting = false;
    p->wanted = 0;
    try_install(p);
}

/* ---- sending ---- */

/* The snapshot and the promise for this request are durable, so the chunk need not wait for pending writes. */
static void send_part(struct multi *p, int slot, uint64_t offset, uint64_t most) {
    const struct multi_peer *peer = &p->peers[slot];
    const struct multi_snapshot *s = &peer->sent;
    uint64_t head = blob_bytes(peer->head).size, size = (offset < head ? head : s->total) - offset;
    CHECK(!p->contradicted);
    if (size > most) size = most;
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
 * arrived. Requests are repeated, so only a small snapshot is offered with its first chunk. */
void multi_send_snapshot(struct multi *p, int slot, uint64_t place) {
    struct multi_peer *peer = &p->peers[slot];
    if (!p->snapshot.index || p->contradicted) return; /* a candidate asks acceptors too */
    if (peer->sent.index <= place || peer->sent.index < p->log.base) {
        blob_unref(&peer->head);
        blob_unref(&peer->blob);
        peer->sent = p->snapshot;
        peer->head = blob_ref(p->head);
        peer->blob = blob_ref(p->blob);
    }
    send_part(p, slot, 0, peer->sent.total <= FLOW_CHEAP_BYTES ? (uint64_t)p->options.chunk_size : 0);
}

void multi_drop_sent(struct multi *p) {
    for (uint16_t i = 0; i < p->members.count; i++) {
        blob_unref(&p->peers[i].head);
        blob_unref(&p->peers[i].blob);
        p->peers[i].sent = (struct multi_snapshot){0};
        p->peers[i].log_from = 0;
    }
}

void multi_on_fetch(struct multi *p, const struct message *m, int slot) {
    const struct wire_multi_fetch *q = &m->as.multi_fetch;
    const struct multi_snapshot *s = &p->peers[slot].sent;
    if (q->ballot != p->promised || p->learns) return;
    if (q->offset < s->total - 1) p->peers[slot].fetched = q->offset; /* a question is no progress */
    if (s->index && q->index == s->index && q->checksum == s->checksum && q->offset <= s->total)
        send_part(p, slot, q->offset, (uint64_t)p->options.chunk_size);
    else
        multi_send_snapshot(p, slot, 0);
}

/* ---- receiving ---- */

static void request(struct multi *p, uint64_t offset) {
    struct message m = {
        .kind = WIRE_MULTI_FETCH,
        .as.multi_fetch = {
            .ballot = p->promised, .index = p->incoming.index, .checksum = p->incoming.checksum, .offset = offset}};
    outbox_send(p->out, multi_source(p), &m, FX_BEFORE_DURABLE, p->promised, p->incoming.index);
}

static void request_ahead(struct multi *p) {
    struct multi_requests *q = &p->requests;
    uint64_t has = p->stream.size, total = p->incoming.total, step = q->step ? q->step : 1;
    uint64_t most = window_size(&q->window, (int64_t)step);
    if (q->next < has) q->next = has;
    while (q->next < total && q->next - has < most) {
        request(p, q->next);
        q->next = q->next + step < total ? q->next + step : total;
        if (q->step && q->next - has >= most) window_filled(&q->window, q->next, p->now);
    }
}

static void request_again(struct multi *p) {
    struct multi_requests *q = &p->requests;
    q->next = q->doubt.sent = 0;
    q->repeated = true;
    window_lost(&q->window);
    request_ahead(p);
}

static void drop_incoming(struct multi *p) {
    buffer_free(&p->stream);
    p->incoming = (struct multi_snapshot){0};
    p->fetching = false;
}

/* Late entries may have overtaken the snapshot. Its chunks are then ignored, so the transfer would never end. */
bool multi_fetch(struct multi *p) {
    struct multi_requests *q = &p->requests;
    if (p->fetching && p->incoming.index <= p->commit) drop_incoming(p);
    if (!p->fetching) return false;
    if (!q->moved && p->stream.size < p->incoming.total)
        request(p, p->incoming.total - doubt_raise(&q->doubt, q->next) % 2);
    q->moved = false;
    return true;
}

/* If the log holds the last entry of a snapshot, we only lacked the news that it is chosen. The log must then stay: we
 * may have told the leader that we have accepted later entries. */
static bool learn_from(struct multi *p, struct multi_place end) {
    if (!log_has(&p->log, end.index) || log_term(&p->log, end.index) != end.ballot) return false;
    outbox_why(p->out, "needs no snapshot: its log has the snapshot's last entry");
    p->asked = false;
    multi_commit(p, end.index, 0);
    multi_ask(p);
    return true;
}

/* Once the stream is complete and its checksum is right, the snapshot replaces the machine. It may have waited for a
 * checkpoint, while the role and the log have changed. */
static void try_install(struct multi *p) {
    struct multi_snapshot s = p->incoming;
    if (!s.index || p->stream.size < s.total) return;
    if (p->snapshotting || p->restoring) {
        outbox_why(p->out, "the snapshot waits for a checkpoint");
        return;
    }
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
    if (learn_from(p, (struct multi_place){s.ballot, s.index})) {
        blob_unref(&blob);
        return;
    }
    if (log_has(&p->log, s.index)) multi_truncate(p, s.index);
    multi_save(p);
    p->restoring = s.index;
    add_checkpoint(p, FX_RESTORE, (struct multi_place){s.ballot, s.index}, s.hash, &config, blob);
}

static bool is_sound_chunk(const struct wire_multi_snapshot *q) {
    return q->ballot <= MULTI_NUMBER_MAX && q->index && q->index <= MULTI_NUMBER_MAX && q->index_ballot <= q->ballot &&
           q->total <= MULTI_SNAPSHOT_MAX && q->offset <= q->total && q->data.size <= q->total - q->offset;
}

static bool is_same(const struct multi_snapshot *s, const struct wire_multi_snapshot *q) {
    return s->index == q->index && s->ballot == q->index_ballot && s->total == q->total && s->checksum == q->checksum;
}

/* Appends what is new in the chunk. The first chunk may be only the head, so it does not tell the size of the others. */
static void take_chunk(struct multi *p, const struct wire_multi_snapshot *c) {
    struct multi_requests *q = &p->requests;
    size_t known = p->stream.size - (size_t)c->offset;
    buffer_append(&p->stream, c->data.data + known, c->data.size - known);
    q->moved = true;
    q->repeated = false;
    if (c->offset && c->data.size > q->step) q->step = c->data.size;
    if (q->step) window_answered_chunk(&q->window, p->stream.size, p->now, q->step, p->options.max_in_flight_bytes);
}

/* Whether a chunk that we cannot use shows that an earlier one is lost. */
static bool shows_loss(struct multi *p, const struct wire_multi_snapshot *c) {
    struct multi_requests *q = &p->requests;
    if (c->total - c->offset > 1) return c->offset > p->stream.size && !q->repeated;
    return c->data.size == q->doubt.number % 2 && doubt_settle(&q->doubt, q->doubt.number, p->stream.size);
}

void multi_on_snapshot(struct multi *p, const struct message *m) {
    const struct wire_multi_snapshot *q = &m->as.multi_snapshot;
    if (outbox_rejects(p->out, m, QRT_DROP_CORRUPT, !is_sound_chunk(q))) return;
    if (q->ballot != p->promised || p->restoring || q->index <= p->commit) return;
    /* On a slow link, a failure detector suspects the leader while a chunk holds up its heartbeats. */
    if (p->fetching && !multi_source(p) && m->from == p->members.ids[multi_owner(p, p->promised)])
        multi_follow(p, q->ballot, m);
    if (multi_source(p) != m->from || learn_from(p, (struct multi_place){q->index_ballot, q->index})) return;
    bool goes_on = p->fetching && is_same(&p->incoming, q);
    silence_begin(&p->silence, p->now);
    multi_heard_data(p, m->from, q->data.size);
    if (!is_same(&p->incoming, q)) {
        drop_incoming(p);
        p->incoming = (struct multi_snapshot){q->index, q->index_ballot, q->hash,
                                              q->total, q->checksum,     m->kind == WIRE_MULTI_SNAPSHOT_MEMBERS};
    }
    if (!goes_on) p->requests = (struct multi_requests){.doubt.number = p->requests.doubt.number};
    p->fetching = true;
    if (q->offset <= p->stream.size && q->offset + q->data.size > p->stream.size) {
        take_chunk(p, q);
    } else if (goes_on) {
        if (shows_loss(p, q)) request_again(p);
        return;
    }
    if (p->stream.size < q->total)
        request_ahead(p);
    else
        try_install(p);
}
