/* Raft's read-only functions: status, inspect, fingerprint, invariants. */
#include <inttypes.h>

#include "protocol/raft/raft.h"
#include "protocol/shared/view.h"

void raft_status(const void *state, struct protocol_status *s) {
    const struct raft *r = state;
    s->role = r->role;
    s->changing = raft_leads(r) && (r->commit < r->term_start || raft_is_changing(r));
    configuration_status(&r->config, &r->members, s);
    s->leader = r->leader;
    s->term = r->term;
    s->first = log_first(&r->log);
    s->last = r->log.last;
    s->commit = r->commit;
    s->applied = r->applied;
    s->saved = r->saved;
    s->saving = raft_owes_checkpoint(r);
}

bool raft_entry(const void *state, uint64_t index, struct entry *entry) {
    const struct raft *r = state;
    return log_entry(&r->log, index, entry);
}

static void prove_log(const struct raft *r, uint64_t index, struct proof *p) {
    if (!log_knows(&r->log, index)) return;
    p->index = index;
    p->hash = log_hash(&r->log, index);
}

/* An acknowledgement proves the sender's log up to its match. A vote or a vote request proves the term. An append
 * request proves the leader's term and its committed prefix. All of these are sent after their record is durable
 * (invariant 2 in raft.c), except for the leader's commit index, which followers may reach without the leader's own
 * disk. Such a leader may be judged to have lost entries that it never stored, but it does not hold them in either
 * case. A recovering member has promised nothing yet. */
bool raft_proves(const void *state, const struct message *m, struct proof *p) {
    const struct raft *r = state;
    const struct wire_append_reply *a = &m->as.append_reply;
    const struct wire_append_request *q = &m->as.append_request;
    switch (m->kind) {
    case WIRE_APPEND_REPLY:
        *p = (struct proof){a->term};
        if (a->success && a->term == r->term && raft_leads(r)) prove_log(r, a->match, p);
        return a->counts & RAFT_COUNTS;
    case WIRE_APPEND_REQUEST:
        *p = (struct proof){q->term};
        if (q->term == r->term) prove_log(r, q->commit < r->commit ? q->commit : r->commit, p);
        return true;
    case WIRE_VOTE_REQUEST: *p = (struct proof){m->as.vote_request.term}; return !m->as.vote_request.pre;
    case WIRE_VOTE_REPLY:
        *p = (struct proof){m->as.vote_reply.term};
        return m->as.vote_reply.granted && !m->as.vote_reply.pre;
    default: return false;
    }
}

const char *raft_role_name(uint8_t role) {
    static const char *const names[] = {"starting", "follower", "pre-candidate", "candidate", "leader", "recovering"};
    return role < sizeof names / sizeof *names ? names[role] : "?";
}

static const char *flow_name(uint8_t flow) {
    static const char *const names[] = {"probe", "pipeline", "snapshot"};
    return flow < sizeof names / sizeof *names ? names[flow] : "?";
}

static void inspect_peers(const struct raft *r, inspect_fn *field, void *context) {
    for (uint16_t i = 0; i < r->members.count; i++) {
        bool spare = r->members.count > r->quorum.nodes && !set_has(&r->heard, i);
        if (i == r->member_index || spare) continue;
        const struct raft_peer *p = &r->peers[i];
        uint16_t node = r->members.ids[i];
        char name[48];
        text_format(name, sizeof name, "n%u.flow", node);
        field(context, name, flow_name(p->flow));
        view_peer(field, context, node, "match", p->match);
        view_peer(field, context, node, "next", p->next);
        view_peer(field, context, node, "in_flight", p->flight_count);
    }
}

void raft_inspect(const void *state, inspect_fn *field, void *context) {
    const struct raft *r = state;
    field(context, "role", raft_role_name(r->role));
    view_number(field, context, "term", r->term);
    view_number(field, context, "leader", r->leader);
    view_number(field, context, "vote", r->vote);
    view_number(field, context, "commit", r->commit);
    view_number(field, context, "applied", r->applied);
    view_number(field, context, "durable", r->durable);
    view_number(field, context, "first", log_first(&r->log));
    view_number(field, context, "last", r->log.last);
    view_number(field, context, "snapshot", r->saved);
    view_number(field, context, "pending_reads", r->reads.count);
    if (r->members.count > r->quorum.nodes) configuration_inspect(&r->config, &r->members, field, context);
    if (r->role == QRT_ROLE_LEADER) inspect_peers(r, field, context);
}

/* The fingerprint is a sum of hashes, each of one value and its position, so that the processor can compute them in
 * parallel. This matters because captures hash every step. A nested struct has its own sum, which is hashed as one
 * value. */
struct sum {
    uint64_t total, place;
};

static inline void sum_add(struct sum *s, uint64_t value) {
    s->place += 0x9e3779b97f4a7c15u; /* a large step, so that small values at different positions do not collide */
    s->total += hash_fold(s->place, value);
}

static uint64_t sum_peer(const struct raft *r, uint16_t member_index) {
    const struct raft_peer *p = &r->peers[member_index];
    struct sum s = {0};
    sum_add(&s, (uint64_t)p->flow | (uint64_t)p->probe_sent << 8 | (uint64_t)set_has(&r->granted, member_index) << 9 |
                    (uint64_t)set_has(&r->refused, member_index) << 10 |
                    (uint64_t)set_has(&r->active, member_index) << 11 | (uint64_t)p->chunk_stalled << 13 |
                    (uint64_t)p->full << 14 | (uint64_t)p->lags << 15);
    sum_add(&s, p->match);
    sum_add(&s, p->next);
    sum_add(&s, p->counted);
    sum_add(&s, p->round);
    sum_add(&s, p->flight_bytes);
    sum_add(&s, p->flight_count);
    sum_add(&s, p->recover_index);
    uint32_t window = (uint32_t)r->options.max_in_flight;
    uint64_t flights = 0;
    for (uint32_t i = 0, at = p->flight_head; i < p->flight_count; i++, at = at + 1 == window ? 0 : at + 1) {
        const struct raft_flight *flight = &r->flights[member_index * window + at];
        flights += hash_fold(i ^ flight->bytes << 32, flight->last);
    }
    sum_add(&s, flights);
    sum_add(&s, p->transfer ? hash_fold(hash_fold(p->transfer->checksum, p->chunk_offset), p->chunk_sent) : 0);
    return p->window.doublings || p->doubt.sent ? flow_fold(s.total, &p->window, &p->doubt) : s.total;
}

/* Hashes the tokens of this node's proposals among the entries that are not yet applied. */
static uint64_t sum_tokens(const struct log *l, uint64_t applied) {
    uint64_t tokens = 0, i = (applied > l->base ? applied : l->base) + 1;
    while (i <= l->last) {
        const struct log_segment *segment = log_segment_of(l, i);
        uint64_t end = segment->first + LOG_SEGMENT - 1;
        for (; i <= end && i <= l->last; i++) {
            uint64_t token = segment->slots[i - segment->first].token;
            if (token) tokens += hash_fold(i, token);
        }
    }
    return tokens;
}

static uint64_t sum_log(const struct raft *r) {
    const struct log *l = &r->log;
    struct sum s = {0};
    sum_add(&s, l->base);
    sum_add(&s, l->last);
    sum_add(&s, l->base_hash);
    sum_add(&s, l->last_hash); /* the prefix hash covers all entries in between */
    sum_add(&s, r->commit);
    sum_add(&s, r->applied);
    sum_add(&s, r->durable);
    sum_add(&s, sum_tokens(l, r->applied));
    uint64_t pending = 0;
    for (uint32_t i = 0; i < r->pending.count; i++) {
        const struct pending_record *p = records_at(&r->pending, i);
        pending += hash_fold(i ^ p->term << 32, p->last);
    }
    sum_add(&s, pending);
    return s.total;
}

static uint64_t sum_reads(const struct raft *r) {
    uint64_t reads = 0;
    for (size_t i = 0; i < r->reads.count; i++)
        reads += hash_fold(hash_fold(hash_fold(i, r->reads.at[i].token), r->reads.at[i].round), r->reads.at[i].index);
    return reads;
}

static uint64_t sum_questions(const struct raft *r) {
    uint64_t sum = r->asks;
    for (uint16_t i = 0; i < r->members.count; i++) {
        const struct raft_peer *p = &r->peers[i];
        if (p->question) sum += hash_fold(hash_fold(hash_fold(i, p->question), p->point), p->point_round);
    }
    return sum;
}

static uint64_t sum_peers(const struct raft *r) {
    uint64_t peers = 0;
    for (uint16_t i = 0; i < r->members.count; i++) peers += hash_fold(i, sum_peer(r, i));
    return peers;
}

static uint64_t sum_config(const struct raft *r) {
    const struct configuration *c = &r->config;
    uint64_t sum = hash_fold(c->index, (uint64_t)r->wish.what << 1 | r->settling);
    sum = set_fold(set_fold(set_fold(set_fold(sum, &c->voters), &c->before), &c->learners), &c->gone);
    for (uint16_t i = 0; i < r->members.count && r->members.succession; i++)
        if (c->nodes[i] > r->members.count) sum = hash_fold(sum, c->nodes[i]);
    return r->wish.what ? set_fold(hash_fold(hash_fold(sum, r->wish.round), r->wish.target), &r->wish.who) : sum;
}

uint64_t raft_fingerprint(const void *state) {
    const struct raft *r = state;
    struct sum s = {0};
    sum_add(&s, r->node);
    sum_add(&s, r->term);
    sum_add(&s, (uint64_t)r->vote | (uint64_t)r->leader << 16 | (uint64_t)r->role << 32 |
                    (uint64_t)r->recovering << 40 | (uint64_t)r->snapshotting << 41 | (uint64_t)r->gathering << 42 |
                    (uint64_t)r->full << 43 | (uint64_t)r->clocked << 44 | (uint64_t)r->contradicted << 45 |
                    (uint64_t)r->needed << 47);
    for (size_t i = 0; i < 4; i++) sum_add(&s, r->random.s[i]);
    if (r->entropy) sum_add(&s, r->entropy);
    sum_add(&s, sum_log(r));
    sum_add(&s, sum_peers(r));
    sum_add(&s, r->round);
    sum_add(&s, r->round_confirmed);
    sum_add(&s, sum_reads(r));
    sum_add(&s, r->restoring);
    sum_add(&s, (r->snapshot ? r->snapshot->checksum : 0) ^ r->wanted);
    sum_add(&s, hash_bytes(r->incoming.stream.data, r->incoming.stream.size, 0));
    sum_add(&s, r->incoming.index);
    sum_add(&s, r->incoming.checksum);
    sum_add(&s, r->recover_term);
    sum_add(&s, r->recover_target);
    sum_add(&s, (uint64_t)r->silence.limit);
    if (r->survey) sum_add(&s, set_fold(r->survey, &r->confirmed));
    if (r->yields) sum_add(&s, hash_fold(r->successor, r->yields_round));
    if (r->config.index || r->wish.what) sum_add(&s, sum_config(r));
    if (r->asks || r->asked) sum_add(&s, sum_questions(r));
    if (r->options.lease) sum_add(&s, hash_fold(r->timed, (uint64_t)r->leased | (uint64_t)r->barred << 1));
    return s.total;
}

#define HOLDS(fact) VIEW_HOLDS(e, "raft", r->node, fact)

static bool peer_invariants(const struct raft *r, struct error *e) {
    for (uint16_t i = 0; i < r->members.count; i++) {
        const struct raft_peer *p = &r->peers[i];
        if (i == r->member_index) continue;
        HOLDS(p->next >= 1 && p->next <= r->log.last + 1);
        HOLDS(p->counted <= r->log.last);
        HOLDS(p->match < p->next || p->flow == RAFT_SNAPSHOT);
        HOLDS(p->flight_count <= (uint32_t)r->options.max_in_flight);
        HOLDS((p->flow == RAFT_SNAPSHOT) == (p->transfer != NULL));
        HOLDS(!p->transfer || (p->chunk_offset <= p->chunk_sent && p->chunk_sent <= p->transfer->total));
        HOLDS(p->round <= r->round);
    }
    return true;
}

bool raft_invariants(const void *state, struct error *e) {
    const struct raft *r = state;
    /* Enabled bugs break these invariants too, and the checkers must find those bugs from outside. */
    if (r->bugs || r->role == QRT_ROLE_NONE) return true;
    HOLDS(r->commit <= r->log.last);
    HOLDS(r->applied <= r->commit);
    HOLDS(r->durable <= r->log.last);
    HOLDS(r->log.base <= r->applied);
    HOLDS(r->log.base_term <= r->log.last_term);
    HOLDS(r->log.last_term <= r->term);
    HOLDS(r->log.last == r->log.base || log_term(&r->log, r->log.base + 1) >= r->log.base_term);
    HOLDS((r->role == QRT_ROLE_RECOVERING) == r->recovering);
    HOLDS((r->leader == r->node) == (r->role == QRT_ROLE_LEADER));
    HOLDS(r->role != QRT_ROLE_CANDIDATE || r->vote == r->node);
    HOLDS(r->role == QRT_ROLE_CANDIDATE || !r->survey);
    HOLDS(r->role == QRT_ROLE_LEADER || r->asks || r->reads.count == 0);
    HOLDS(!r->contradicted || r->role == QRT_ROLE_FOLLOWER || r->recovering);
    HOLDS(!r->unsaved);
    HOLDS(r->role == QRT_ROLE_LEADER || (!r->yields && !r->wish.what));
    HOLDS(!r->restoring || (!r->snapshotting && r->applied < r->restoring));
    HOLDS(!r->snapshot || r->snapshot->index >= r->log.base);
    HOLDS(r->role == QRT_ROLE_LEADER || (!r->leased && !r->barred && !r->timed));
    HOLDS(r->role != QRT_ROLE_LEADER || (r->vote == r->node && r->log.last_term == r->term));
    HOLDS(r->config.index <= r->log.last);
    HOLDS(r->configs.at[0].index <= r->log.base);
    HOLDS(r->round_confirmed <= r->round);
    return r->role != QRT_ROLE_LEADER || peer_invariants(r, e);
}
#undef HOLDS
