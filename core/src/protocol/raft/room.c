/* Raft on a full disk. The dissertation does not cover this: it assumes unlimited storage.
 *
 * A node with a full disk accepts no client entries. Its host drops messages that carry them (raft_grows) and refuses
 * proposals. Terms, votes and a leader's first entry still fit into the store's reserve. This file keeps such a node
 * from blocking the others:
 *
 *   a full leader         steps down once a quorum of the members that it hears has space, so that one of them leads.
 *                         Otherwise it stays: a successor could not even commit its first entry, and reads (read.c)
 *                         need a leader whose first entry is committed.
 *   a full follower       reports this in its answers (append_reply.counts) and is sent no entries. It campaigns two
 *                         election timeouts later than the others.
 *   a leader with space   refuses proposals while it knows that no quorum has space. They could not be committed, and
 *                         its log would grow.
 *
 * Safety does not depend on any of this. A dropped message is like a lost one, and any node may campaign at any
 * time. */
#include "protocol/raft/raft.h"

bool raft_has_room(const struct raft *r) {
    if (__builtin_expect(!r->squeezed, 1)) return true;
    struct member_set roomy = {0};
    for (uint16_t i = 0; i < r->members.count; i++)
        if (!(i == r->member_index ? r->full : r->peers[i].full)) set_add(&roomy, i);
    return raft_met(r, QUORUM_WRITE, &roomy);
}

void raft_yield(struct raft *r) {
    struct member_set roomy = {0};
    if (!r->full || r->role != QRT_ROLE_LEADER) return;
    for (uint16_t i = 0; i < r->members.count; i++)
        if (i != r->member_index && set_has(&r->active, i) && !r->peers[i].full) set_add(&roomy, i);
    bool may_lead = raft_met(r, QUORUM_WRITE, &roomy) && raft_met(r, QUORUM_READ, &roomy);
    if (may_lead) become_follower(r, r->term, 0);
}

void raft_on_room(struct raft *r, bool full) {
    r->full = full;
    r->squeezed |= full;
    raft_yield(r);
}

bool raft_spares(const struct raft *r, const struct raft_peer *p) {
    return p->full && r->log.last > r->term_start;
}

/* A leader's first entry must also reach followers with a full disk, because reads need it committed. */
static bool holds_values(const struct wire_append_request *q) {
    struct reader in = reader_of(q->entries);
    struct bytes raw;
    for (uint32_t i = 0; i < q->count && entry_take(&in, &raw); i++)
        if (entry_view(raw.data).kind != ENTRY_NOOP) return true;
    return false;
}

bool raft_grows(const struct message *m) {
    if (m->kind == WIRE_SNAPSHOT_CHUNK) return m->as.snapshot_chunk.data.size > 0;
    return m->kind == WIRE_APPEND_REQUEST && holds_values(&m->as.append_request);
}
