/* Raft in the exhaustive search (protocol/untimed.h): elections, replication and commitment among fixed members.
 *
 * Only the election timer fires, so each timeout begins one candidacy. Pre-vote and check-quorum are off, because they
 * prevent elections that the search should try. The few entries of a search fill no window and cause no snapshot, and
 * there are no reads. */
#include "protocol/untimed.h"

#include "protocol/raft/raft.h"

static void save_leader(const struct raft *r, struct buffer *out) {
    buffer_append(out, &r->term_start, sizeof r->term_start);
    for (uint16_t i = 0; i < r->members.count; i++) {
        const struct raft_peer *p = &r->peers[i];
        const uint64_t flow[] = {p->flow,    p->probe_sent,    p->match,        p->next,
                                 p->counted, p->recover_nonce, p->recover_index};
        buffer_append(out, flow, sizeof flow);
    }
}

static void raft_save_untimed(const void *state, struct buffer *out) {
    const struct raft *r = state;
    const uint64_t facts[] = {r->term,    r->vote,     r->leader,     r->role,       r->commit,
                              r->durable, r->log.last, r->recovering, r->recall_ends};
    struct entry e;
    buffer_append(out, facts, sizeof facts);
    for (uint64_t i = 1; log_entry(&r->log, i, &e); i++) {
        buffer_append(out, (const uint64_t[]){e.term, e.kind, e.data.size}, 24);
        if (e.data.size) buffer_append(out, e.data.data, e.data.size);
    }
    if (r->role == QRT_ROLE_CANDIDATE) {
        buffer_append(out, &r->granted, sizeof r->granted);
        buffer_append(out, &r->refused, sizeof r->refused);
    }
    if (r->survey) buffer_append(out, (const uint64_t[]){r->survey, r->confirmed.words[0]}, 16);
    if (r->recovering) buffer_append(out, (const uint64_t[]){r->recover_nonce, r->recover_term, r->recover_target}, 24);
    if (raft_leads(r)) save_leader(r, out);
}

/* Terms never decrease. Within a term a node is a candidate at most once, and a follower stays a follower. Requests are
 * always answered, so only replies can be ignored. */
static bool raft_ignores_for_ever(const void *state, const struct message *m) {
    const struct raft *r = state;
    if (m->kind == WIRE_VOTE_REPLY) return m->as.vote_reply.term < r->term + (r->role != QRT_ROLE_CANDIDATE);
    return m->kind == WIRE_APPEND_REPLY && m->as.append_reply.term < r->term + (r->role == QRT_ROLE_FOLLOWER);
}

const struct protocol_untimed raft_untimed = {
    .save = raft_save_untimed,
    .timers = 1u << RAFT_TIMER_ELECTION,
    .options = "",
    .state_bytes = 14 << 10,
    .fixed = (const qrt_option[]){{"pre_vote", "false"}, {"check_quorum", "false"}, {0}},
    .symmetric = true,
    .role = untimed_one_role,
    .opaque_values = true,
    .disk_loss = true,
    .pools = true,
    .unpooled = WIRE_VOTE_REPLY, /* in different runs a node votes for different candidates */
    .ignores = raft_ignores_for_ever,
};
