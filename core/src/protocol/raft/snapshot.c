/* Raft: checkpoints, compaction, and snapshots in resumable chunks (Ongaro 2014, section 5).
 *
 *   stream:  | u64 prefix hash | u16 members | u16 ids ... |  the machine's bytes  |
 *            |<------------------ head ------------------->|<-------- blob ------->|
 *
 * The stream is what a leader sends; its checksum names it together with index, term and length. A follower that has
 * part of the same stream answers with its length, and the leader goes on there, even after a change of leader; part of
 * another stream is thrown away. A window of chunks is under way (shared/flow.h). A heartbeat sends an empty chunk,
 * whose answer gives the follower's offset. If that has not moved, the leader asks whether chunks are lost or only slow,
 * and then goes back to that offset.
 *
 * A checkpoint's meta: head, u64 term, u16 vote, u8 flags: what must outlive the records that it makes
 * superfluous.
 *
 * While a peer's snapshot is being made durable (restoring) nothing is applied. Entries that conflict with the snapshot
 * are truncated durably before it is stored, so the log and the snapshot are consistent after any crash. */
#include "protocol/raft/raft.h"

#include <stdlib.h>

#include "base/check.h"
#include "protocol/shared/compaction.h"

enum { META_TAIL = 11 };

/* Replaces the number of members after a membership change. It is followed by the configuration's u64 index and the
 * configuration. */
#define CHANGED UINT16_MAX

struct head { /* what a stream or a checkpoint's meta begins with */
    uint64_t hash;
    struct configuration config;
    uint32_t size;
};

static bool head_take(const struct raft *r, struct reader *in, struct head *h) {
    const uint8_t *begin = in->at;
    h->hash = read_u64(in);
    uint16_t members = read_u16(in);
    uint64_t index = members == CHANGED ? read_u64(in) : 0;
    bool sound = members > 0 && (index > 0) == (members == CHANGED);
    if (members == CHANGED) {
        sound = sound && configuration_read(&h->config, &r->members, in);
    } else {
        if (members > MEMBERS_MAX) in->failed = true;
        for (uint16_t i = 0; i < members && !in->failed; i++) (void)read_u16(in);
        h->config = configuration_first(&r->members, r->quorum.nodes);
    }
    h->config.index = index;
    h->size = (uint32_t)(in->at - begin);
    return sound && !in->failed;
}

static uint32_t head_write(const struct raft *r, uint64_t hash, const struct configuration *c, uint8_t *out) {
    struct writer w = writer_of(out, RAFT_HEAD_MAX);
    write_u64(&w, hash);
    if (c->index && !raft_errs(r, RAFT_SNAPSHOT_WITHOUT_CONFIG)) {
        write_u16(&w, CHANGED);
        write_u64(&w, c->index);
        configuration_write(c, &r->members, &w);
    } else {
        write_u16(&w, r->quorum.nodes);
        for (uint16_t i = 0; i < r->quorum.nodes; i++) write_u16(&w, c->nodes[i]);
    }
    return (uint32_t)(w.at - out);
}

struct raft_snapshot *raft_snapshot_ref(struct raft_snapshot *s) {
    if (s) __atomic_add_fetch(&s->references, 1, __ATOMIC_RELAXED);
    return s;
}

void raft_snapshot_unref(struct raft_snapshot **s) {
    struct raft_snapshot *gone = *s;
    *s = NULL;
    if (!gone || __atomic_sub_fetch(&gone->references, 1, __ATOMIC_ACQ_REL)) return;
    blob_unref(&gone->blob);
    free(gone);
}

static struct raft_snapshot *snapshot_new(uint64_t index, uint64_t term, uint64_t hash, struct bytes head,
                                          struct blob *blob) {
    struct raft_snapshot *s = mem_zero(1, sizeof *s);
    s->references = 1;
    s->index = index;
    s->term = term;
    s->hash = hash;
    s->blob = blob_ref(blob);
    s->head_size = head.size;
    memcpy(s->head, head.data, head.size);
    s->total = (uint64_t)head.size + blob_bytes(blob).size;
    s->checksum = hash_bytes(head.data, head.size, blob ? blob->hash : 0);
    return s;
}

void raft_incoming_clear(struct raft_incoming *in) {
    buffer_free(&in->stream);
    *in = (struct raft_incoming){0};
}

/* Taking checkpoints */

/* FX_CHECKPOINT or FX_RESTORE, with the meta that the checkpoint shall carry. */
static void add_checkpoint(struct raft *r, uint8_t kind, uint64_t index, uint64_t term, uint64_t hash,
                           struct bytes head, struct blob *blob) {
    struct effect *e = outbox_add(r->out, kind);
    e->index = index;
    e->term = term;
    e->a = r->leader;
    e->d = hash;
    e->blob = blob;
    e->size = head.size + META_TAIL;
    e->offset = (uint32_t)r->out->arena.size;
    struct writer w = writer_of(buffer_extend(&r->out->arena, e->size), e->size);
    writer_put(&w, head.data, head.size);
    write_u64(&w, r->term);
    write_u16(&w, r->vote);
    write_u8(&w, raft_flags(r));
}

static bool checkpoint_is_due(const struct raft *r) {
    return raft_owes_checkpoint(r) ||
           compaction_is_due(&r->log, r->applied, r->saved, r->snapshot ? r->snapshot->total : 0,
                             r->options.snapshot_threshold, r->options.snapshot_bytes);
}

static void take_checkpoint(struct raft *r) {
    uint8_t head[RAFT_HEAD_MAX];
    uint64_t hash = log_hash(&r->log, r->applied);
    uint32_t size = head_write(r, hash, configurations_at(&r->configs, r->applied), head);
    r->snapshotting = true;
    add_checkpoint(r, FX_CHECKPOINT, r->applied, log_term(&r->log, r->applied), hash, bytes_of(head, size), NULL);
}

void raft_maybe_checkpoint(struct raft *r) {
    if (__builtin_expect(r->options.snapshot_interval > 0 && !r->clocked && r->applied > 0, 0)) {
        outbox_timer(r->out, RAFT_TIMER_CHECKPOINT, r->options.snapshot_interval);
        r->clocked = true;
    }
    if (r->snapshotting || r->restoring || !log_knows(&r->log, r->applied) || !checkpoint_is_due(r)) return;
    take_checkpoint(r);
}

void raft_want_checkpoint(struct raft *r) {
    r->wanted = r->applied;
    if (raft_owes_checkpoint(r)) raft_maybe_checkpoint(r);
}

static void compact(struct raft *r, uint64_t index) {
    if (!log_knows(&r->log, index)) return;
    struct compaction c =
        compaction_begin(&r->log, index, r->snapshot->total, r->options.snapshot_keep, r->options.snapshot_bytes);
    for (uint16_t i = 0; raft_leads(r) && i < r->members.count; i++) {
        const struct raft_peer *p = &r->peers[i];
        struct compaction_member m = {.has = p->transfer ? p->transfer->index : p->match,
                                      .lags = p->lags,
                                      .learns = set_has(&r->config.learners, i),
                                      .heard = p->heard_mono && r->now - p->heard_mono < r->options.election_timeout};
        if (set_has(&r->heard, i)) compaction_spare(&c, m);
    }
    if (c.to <= r->log.base) return;
    log_compact(&r->log, c.to);
    configurations_compact(&r->configs, r->log.base);
}

static void reply_chunk(struct raft *r, uint16_t to, uint64_t index, uint64_t offset, uint64_t round, bool done) {
    struct message m = {.kind = WIRE_SNAPSHOT_REPLY};
    struct wire_snapshot_reply *a = &m.as.snapshot_reply;
    a->term = r->term;
    a->index = index;
    a->offset = offset;
    a->round = round;
    a->done = done;
    a->counts = !r->recovering;
    raft_save(r);
    if (done) raft_acknowledge(r, to, index);
    outbox_send(r->out, to, &m, 0, r->term, index);
}

/* The log restarts after the snapshot. If it holds the snapshot's last entry, the entries after that one stay. */
static void fit_log(struct raft *r, const struct raft_snapshot *s, const struct configuration *config) {
    if (log_knows(&r->log, s->index) && log_term(&r->log, s->index) == s->term) {
        log_orphan(&r->log, r->applied + 1, s->index, r->out, r->leader);
        compact(r, s->index);
    } else {
        log_orphan(&r->log, r->applied + 1, r->log.last, r->out, r->leader);
        if (r->log.last > s->index) {
            outbox_note(r->out, QRT_KIND_TRUNCATE, 0, 0, r->term, s->index + 1, 0, 0);
            r->unsaved = true;
        }
        log_reset(&r->log, s->index, s->term, s->hash);
        raft_config_restored(r, config);
        raft_cut_log(r, s->index);
        r->commit = r->commit < s->index ? r->commit : s->index;
    }
    if (r->durable < s->index) r->durable = s->index;
}

static void restored(struct raft *r, const struct raft_snapshot *s, const struct configuration *config) {
    fit_log(r, s, config);
    r->restoring = 0;
    r->applied = s->index;
    raft_lease_heard(r);
    if (r->commit < s->index) {
        r->commit = s->index;
        outbox_note(r->out, QRT_KIND_COMMIT, 0, 0, r->term, s->index, 0, s->hash);
    }
    if (r->leader && r->leader != r->node) reply_chunk(r, r->leader, s->index, s->total, 0, true);
    raft_apply(r);
    if (r->reads.count) raft_serve_reads(r); /* the snapshot may hold all that they wait for */
    if (r->recovering) raft_maybe_caught_up(r);
}

static void recalled(struct raft *r, const struct raft_snapshot *s, const struct configuration *config) {
    log_reset(&r->log, s->index, s->term, s->hash);
    raft_config_restored(r, config);
    r->commit = r->applied = s->index;
}

static void try_install(struct raft *r);

/* A checkpoint is durable: our own, a peer's, or, during recovery, the one found. */
void raft_on_checkpoint(struct raft *r, const struct event *e) {
    uint64_t index = e->as.checkpoint.index;
    struct reader in = reader_of(e->as.checkpoint.meta);
    struct head head;
    bool sound = head_take(r, &in, &head);
    uint64_t term = read_u64(&in);
    uint16_t vote = read_u16(&in);
    uint8_t flags = read_u8(&in);
    if (!sound || in.failed) {
        outbox_reject(r->out, NULL, QRT_DROP_CORRUPT);
        r->gap = true;
        return;
    }
    raft_snapshot_unref(&r->snapshot);
    r->snapshot = snapshot_new(index, e->as.checkpoint.term, head.hash,
                               (struct bytes){e->as.checkpoint.meta.data, head.size}, e->as.checkpoint.blob);
    r->saved = index;
    if (e->as.checkpoint.recovered) {
        raft_recall(r, term, vote, flags);
        recalled(r, r->snapshot, &head.config);
    } else if (r->restoring == index) {
        restored(r, r->snapshot, &head.config);
    } else {
        r->snapshotting = false;
        compact(r, index);
        try_install(r);
        if (raft_owes_checkpoint(r)) raft_maybe_checkpoint(r);
    }
}

void raft_drop_checkpoint(struct raft *r) {
    r->snapshotting = false;
    r->wanted = 0;
    try_install(r);
}

/* Sending */

static void send_chunk(struct raft *r, uint16_t member_index, uint64_t offset, uint64_t size, uint64_t round) {
    const struct raft_snapshot *s = r->peers[member_index].transfer;
    buffer_clear(&r->scratch);
    uint64_t at = offset, end = at + size;
    if (at < s->head_size) {
        uint64_t stop = end < s->head_size ? end : s->head_size;
        buffer_append(&r->scratch, s->head + at, (size_t)(stop - at));
        at = stop;
    }
    if (at < end) buffer_append(&r->scratch, s->blob->data + (at - s->head_size), (size_t)(end - at));
    struct message m = {.kind = WIRE_SNAPSHOT_CHUNK};
    m.as.snapshot_chunk = (struct wire_snapshot_chunk){.term = r->term,
                                                       .index = s->index,
                                                       .index_term = s->term,
                                                       .total = s->total,
                                                       .offset = offset,
                                                       .checksum = s->checksum,
                                                       .round = round,
                                                       .data = bytes_of(r->scratch.data, (size_t)size)};
    outbox_send(r->out, r->members.ids[member_index], &m, FX_BEFORE_DURABLE, r->term, s->index);
}

static void send_chunks(struct raft *r, uint16_t member_index) {
    struct raft_peer *p = &r->peers[member_index];
    uint64_t most = window_size(&p->window, r->options.chunk_size);
    while (p->chunk_sent < p->transfer->total && p->chunk_sent - p->chunk_offset < most) {
        uint64_t left = p->transfer->total - p->chunk_sent, size = (uint64_t)r->options.chunk_size;
        if (size > left) size = left;
        send_chunk(r, member_index, p->chunk_sent, size, r->round);
        p->chunk_sent += size;
        p->chunk_stalled = false;
        if (p->chunk_sent - p->chunk_offset >= most) window_filled(&p->window, p->chunk_sent, r->now);
    }
}

static void send_from(struct raft *r, uint16_t member_index, uint64_t offset) {
    struct raft_peer *p = &r->peers[member_index];
    p->chunk_offset = p->chunk_sent = offset;
    p->doubt.sent = 0;
    send_chunks(r, member_index);
}

void raft_send_snapshot(struct raft *r, uint16_t member_index) {
    struct raft_peer *p = &r->peers[member_index];
    CHECK(!r->contradicted); /* only a leader sends snapshots */
    CHECK(r->snapshot && r->snapshot->index >= r->log.base);
    raft_snapshot_unref(&p->transfer);
    p->transfer = raft_snapshot_ref(r->snapshot);
    p->flow = RAFT_SNAPSHOT;
    p->window = (struct flow_window){0};
    send_from(r, member_index, 0);
}

void raft_nudge_snapshot(struct raft *r, uint16_t member_index) {
    struct raft_peer *p = &r->peers[member_index];
    p->chunk_stalled = true;
    send_chunk(r, member_index, p->chunk_offset, 0, r->round);
}

/* The log no longer holds the entries after the snapshot, so the follower would need another one. */
static bool is_outdated(const struct raft *r, const struct raft_peer *p) {
    return p->transfer->index < r->log.base;
}

static void on_loss(struct raft *r, uint16_t member_index, uint64_t offset) {
    struct raft_peer *p = &r->peers[member_index];
    if (is_outdated(r, p) || (offset == 0 && p->transfer != r->snapshot)) {
        raft_send_snapshot(r, member_index);
        return;
    }
    window_lost(&p->window);
    send_from(r, member_index, offset);
}

/* A transfer that is well under way ends even if it is outdated. Otherwise a link that is slower than the writes would
 * never deliver a snapshot. */
static void on_progress(struct raft *r, uint16_t member_index, uint64_t offset) {
    struct raft_peer *p = &r->peers[member_index];
    if (p->chunk_offset == 0 && offset < p->transfer->total && is_outdated(r, p)) {
        raft_send_snapshot(r, member_index);
        return;
    }
    p->chunk_offset = offset;
    if (p->chunk_sent < offset) p->chunk_sent = offset; /* it has that much from an earlier leader */
    window_answered_chunk(&p->window, offset, r->now, r->options.chunk_size, r->options.max_in_flight_bytes);
    send_chunks(r, member_index);
}

/* The answer shows no progress. A question is repeated once in every heartbeat. */
static void on_standstill(struct raft *r, uint16_t member_index, uint64_t offset) {
    struct raft_peer *p = &r->peers[member_index];
    if (offset == p->chunk_sent) return;
    if (p->transfer->total <= FLOW_CHEAP_BYTES && p->transfer->total <= (uint64_t)r->options.chunk_size) {
        if (p->chunk_stalled) on_loss(r, member_index, offset);
    } else if (p->chunk_stalled || !p->doubt.sent) {
        p->chunk_stalled = false;
        send_chunk(r, member_index, p->chunk_offset, 0, FLOW_QUESTION + doubt_raise(&p->doubt, p->chunk_sent));
    }
}

static void on_offset(struct raft *r, uint16_t member_index, uint64_t offset, uint64_t round) {
    struct raft_peer *p = &r->peers[member_index];
    bool asked = round >= FLOW_QUESTION;
    if (offset > p->transfer->total) return;
    if (asked && doubt_settle(&p->doubt, round - FLOW_QUESTION, offset))
        on_loss(r, member_index, offset);
    else if (offset > p->chunk_offset)
        on_progress(r, member_index, offset);
    else if (!asked)
        on_standstill(r, member_index, offset);
}

void raft_on_snapshot_reply(struct raft *r, const struct message *m, int member_index) {
    const struct wire_snapshot_reply *a = &m->as.snapshot_reply;
    bool corrupt = a->term > RAFT_NUMBER_MAX || a->done > 1 || a->counts > 1;
    if (outbox_rejects(r->out, m, QRT_DROP_CORRUPT, corrupt)) return;
    if (a->term > r->term) {
        become_follower(r, a->term, 0);
        return;
    }
    if (a->term < r->term || !raft_leads(r)) return;
    struct raft_peer *p = &r->peers[member_index];
    raft_peer_answered(r, (uint16_t)member_index, a->round, a->counts);
    if (p->flow != RAFT_SNAPSHOT || a->index != p->transfer->index) return;
    p->lags = true;
    if (a->done) {
        raft_probe_from(r, p, a->index + 1);
        raft_agrees(r, (uint16_t)member_index, a->index, a->counts);
    } else {
        on_offset(r, (uint16_t)member_index, a->offset, a->round);
    }
}

/* Receiving */

static bool is_sound_chunk(const struct wire_snapshot_chunk *q) {
    return q->term && q->term <= RAFT_NUMBER_MAX && q->index && q->index <= RAFT_NUMBER_MAX &&
           q->index_term <= q->term && q->round <= RAFT_NUMBER_MAX && q->total <= RAFT_SNAPSHOT_MAX &&
           q->offset <= q->total && q->data.size <= q->total - q->offset;
}

static bool is_same_stream(const struct raft_incoming *in, const struct wire_snapshot_chunk *q) {
    return in->index == q->index && in->term == q->index_term && in->total == q->total && in->checksum == q->checksum;
}

/* 5: what our log already holds needs no snapshot; a leader's snapshot is committed. */
static void commit_if_held(struct raft *r, uint64_t index, uint64_t term) {
    if (log_has(&r->log, index) && log_term(&r->log, index) == term) raft_commit(r, index, 0);
}

/* Once the stream is complete and its checksum is right, the snapshot replaces the machine. It may have waited for our
 * own checkpoint, while the log received and acknowledged the snapshot's last entry and later ones. */
static void try_install(struct raft *r) {
    struct raft_incoming *in = &r->incoming;
    if (!in->index || in->stream.size < in->total || r->snapshotting || r->restoring) return;
    commit_if_held(r, in->index, in->term);
    if (in->index <= r->commit) { /* obsolete by the time it arrived */
        raft_incoming_clear(in);
        return;
    }
    struct reader reader = reader_of(bytes_of(in->stream.data, in->stream.size));
    struct head head;
    struct blob *blob = NULL;
    if (head_take(r, &reader, &head)) blob = blob_new(bytes_of(reader.at, reader_left(&reader)));
    if (!blob || hash_bytes(in->stream.data, head.size, blob->hash) != in->checksum) {
        blob_unref(&blob);
        outbox_note(r->out, QRT_KIND_REJECT, QRT_DROP_CORRUPT, r->leader, 0, 0, 0, 0);
        raft_incoming_clear(in);
        return;
    }
    r->restoring = in->index;
    if (log_has(&r->log, in->index)) raft_truncate(r, in->index);
    raft_save(r);
    add_checkpoint(r, FX_RESTORE, in->index, in->term, head.hash, bytes_of(in->stream.data, head.size), blob);
    raft_incoming_clear(in);
}

static void receive_chunk(struct raft *r, const struct wire_snapshot_chunk *q) {
    struct raft_incoming *in = &r->incoming;
    if (!is_same_stream(in, q)) {
        raft_incoming_clear(in);
        in->index = q->index;
        in->term = q->index_term;
        in->total = q->total;
        in->checksum = q->checksum;
    }
    if (q->offset == in->stream.size && q->data.size) buffer_append(&in->stream, q->data.data, q->data.size);
}

void raft_on_snapshot_chunk(struct raft *r, const struct message *m) {
    const struct wire_snapshot_chunk *q = &m->as.snapshot_chunk;
    if (outbox_rejects(r->out, m, QRT_DROP_CORRUPT, !is_sound_chunk(q))) return;
    if (!raft_follow(r, q->term, m->from)) {
        if (q->term < r->term) reply_chunk(r, m->from, q->index, 0, 0, false); /* no round: see read.c */
        return;
    }
    commit_if_held(r, q->index, q->index_term);
    if (q->index <= r->commit) {
        if (r->restoring != q->index) reply_chunk(r, m->from, q->index, q->total, q->round, true);
        return;
    }
    /* While a snapshot waits for room, we want no chunk of another one either. An offset only steers the flow: the
     * leader goes back when a later answer has a lower one. */
    if (r->restoring) {
        reply_chunk(r, m->from, q->index, r->restoring == q->index || r->full ? q->total : 0, q->round, false);
        return;
    }
    r->lagged = true;
    receive_chunk(r, q);
    uint64_t offset = r->incoming.stream.size;
    try_install(r);
    bool thrown_away = !r->incoming.index && !r->restoring;
    reply_chunk(r, m->from, q->index, thrown_away ? 0 : offset, q->round, false);
}
