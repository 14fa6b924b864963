/* Raft: membership changes while the cluster runs. protocol/shared/configuration.h has the rules.
 *
 * Every node votes when asked. A node whose removal is committed is ignored (Ongaro 2014, 4.2.3). Until the first
 * change, snapshots keep the format that they had before membership changes were supported.
 *
 * Succession. If it is allowed, a node with a higher id may take the member index of a removed node
 * (protocol/places.h). The configuration in force says which node has an index, so two leaders of a term can never
 * count one index for two nodes:
 *  - An answer counts only if its sender has the index according to the receiver's log. Answers of the predecessor do
 *    not count.
 *  - A leader adds a successor only once the removal is committed, so a node that holds the entry knows that the
 *    predecessor is gone. The state kept about that index is reset with the entry (reset_member), and again if the
 *    entry is truncated.
 *  - Votes are persisted by node id.
 *  - A lagging node may not know the id of a leader or candidate yet. It follows and votes anyway, because neither
 *    needs a member index.
 *
 * Return. In a shard, a removed node may be added again under its old id. It has deleted its data in between, so it is
 * a member with a wiped disk (recover.c). A voter that has not yet learnt of the return still votes for that node if
 * the node's log is newer. */
#include "protocol/raft/raft.h"

/* ---- counting ---- */

enum quorum_result raft_vote(const struct raft *r, const struct member_set *yes, const struct member_set *no) {
    if (!r->config.index) return quorum_rule_vote(&r->quorum, QUORUM_READ, yes->words, no->words);
    return configuration_vote(&r->config, yes, no);
}

bool raft_met(const struct raft *r, enum quorum_phase phase, const struct member_set *who) {
    return r->config.index ? configuration_met(&r->config, who) : quorum_rule_met(&r->quorum, phase, who->words);
}

uint64_t raft_reached(const struct raft *r, const uint64_t *values) {
    if (__builtin_expect(!r->config.index, 1)) return quorum_rule_reached(&r->quorum, QUORUM_WRITE, values);
    return configuration_reached(&r->config, values);
}

/* ---- the configuration in force ---- */

/* Chooses the members that a leader sends to. They include the nodes that were just removed, so that these learn of
 * their removal. */
static void choose_heard(struct raft *r) {
    const struct configuration *before = configurations_previous(&r->configs);
    r->heard = configuration_members(&r->config);
    if (!before || !r->settling) return;
    struct member_set old = configuration_members(before);
    r->heard = set_union(&r->heard, &old);
}

/* Gives a member index to another node, and forgets everything about the node that had it. */
static void reset_member(struct raft *r, uint16_t member_index, uint16_t node) {
    struct raft_peer *p = &r->peers[member_index];
    r->members.ids[member_index] = node;
    set_remove(&r->granted, member_index);
    set_remove(&r->refused, member_index);
    set_remove(&r->confirmed, member_index);
    set_remove(&r->active, member_index);
    raft_snapshot_unref(&p->transfer);
    *p = (struct raft_peer){.flow = RAFT_PROBE, .next = r->log.last + 1};
}

void raft_config_note(struct raft *r) {
    configuration_note(&r->config, &r->members, r->out, r->term);
}

static void use_last(struct raft *r) {
    bool other = r->config.index != configurations_last(&r->configs)->index;
    r->config = *configurations_last(&r->configs);
    for (uint16_t i = 0; i < r->members.count; i++)
        if (r->members.ids[i] != r->config.nodes[i]) reset_member(r, i, r->config.nodes[i]);
    r->settling = r->config.index != 0;
    r->settled_mono = 0;
    choose_heard(r);
    if (other && r->role != QRT_ROLE_NONE) raft_config_note(r);
}

void raft_config_begin(struct raft *r) {
    r->config = configuration_first(&r->members, r->quorum.nodes);
    configurations_reset(&r->configs, &r->config);
    choose_heard(r);
}

void raft_config_appended(struct raft *r, uint64_t index, struct bytes data) {
    if (configurations_append(&r->configs, &r->members, index, data)) use_last(r);
}

void raft_config_truncated(struct raft *r) {
    if (configurations_truncate(&r->configs, r->log.last)) use_last(r);
}

void raft_config_restored(struct raft *r, const struct configuration *c) {
    configurations_reset(&r->configs, c);
    use_last(r);
}

void raft_config_led(struct raft *r) {
    r->settling = r->config.index != 0;
    r->settled_mono = 0;
    choose_heard(r);
}

/* ---- permissions ---- */

/* A candidate whose log holds an interrupted promotion needs the learner's vote. If the learner's log is newer, that
 * candidate cannot win, and it refuses the voters with shorter logs. So the learner stands. Like a removed leader
 * (4.2.2), it needs a majority without itself, and transfers leadership once it has committed an entry. */
bool raft_may_stand(const struct raft *r) {
    if (r->contradicted) return false;
    if (r->needed && set_has(&r->config.learners, r->member_index)) return true;
    return configurations_let_lead(&r->configs, r->member_index, r->node, r->commit);
}

static bool has_newer_log(const struct raft *r, const struct wire_vote_request *q) {
    return q->last_term != r->log.last_term ? q->last_term > r->log.last_term : q->last_index > r->log.last;
}

bool raft_ignores(const struct raft *r, const struct message *m, int member_index) {
    if (!set_has(&r->config.gone, member_index) || configuration_votes(&r->config, member_index) ||
        r->config.index > r->commit)
        return false;
    switch (m->kind) {
    case WIRE_VOTE_REQUEST: return !r->members.returns || !has_newer_log(r, &m->as.vote_request);
    case WIRE_VOTE_REPLY: return m->as.vote_reply.term > r->term;
    case WIRE_APPEND_REPLY: return m->as.append_reply.term > r->term;
    case WIRE_SNAPSHOT_REPLY: return m->as.snapshot_reply.term > r->term;
    default: return false;
    }
}

bool raft_ignores_stranger(const struct raft *r, const struct message *m) {
    int member_index = members_place(&r->members, m->from);
    switch (m->kind) {
    case WIRE_APPEND_REQUEST:
    case WIRE_SNAPSHOT_CHUNK:
    case WIRE_HAND_OVER: return member_index < 0;
    case WIRE_MUSTER: /* a candidate's survey */
    case WIRE_VOTE_REQUEST: return member_index < 0 || m->from < r->members.ids[member_index];
    default: return true;
    }
}

/* ---- changes, at the leader ---- */

static void append_only(struct raft *r, const struct configuration *c) {
    uint8_t bytes[CONFIGURATION_MAX];
    struct writer w = writer_of(bytes, sizeof bytes);
    configuration_write(c, &r->members, &w);
    raft_append(r, ENTRY_CONFIG, 0, 0, bytes_of(bytes, (size_t)(w.at - bytes)), 0);
}

static void append_config(struct raft *r, const struct configuration *c) {
    append_only(r, c);
    raft_replicate_all(r);
    raft_advance_round(r); /* the new voters may have answered already */
}

void raft_config_reset(struct raft *r) {
    struct configuration c = configuration_first(&r->members, r->quorum.nodes);
    append_only(r, &c);
}

void raft_maybe_change(struct raft *r) {
    struct configuration c = change_result(&r->wish, &r->members, &r->config);
    struct member_set answered = {0};
    uint64_t slowest = UINT64_MAX;
    for (uint16_t i = 0; i < r->members.count; i++) {
        if (i == r->member_index || r->peers[i].round >= r->wish.round) set_add(&answered, i);
        if (set_has(&r->wish.who, i) && r->peers[i].counted < slowest) slowest = r->peers[i].counted;
    }
    if (!change_is_backed(&c, &answered)) return;
    if (!change_has_caught_up(&r->wish, slowest, r->log.last, r->now, r->options.election_timeout)) return;
    raft_forget_wish(r);
    append_config(r, &c);
}

void raft_forget_wish(struct raft *r) {
    if (r->wish.what) outbox_timer(r->out, RAFT_TIMER_CHANGE, INT64_MAX);
    r->wish.what = 0;
}

/* The progress of the nodes to be promoted: a number that changes only when they receive data. */
static uint64_t progress_of(const struct raft *r) {
    uint64_t sum = 0;
    for (uint16_t i = 0; i < r->members.count; i++)
        if (set_has(&r->wish.who, i)) sum += r->peers[i].counted + r->peers[i].chunk_offset;
    return sum;
}

void raft_on_change_timer(struct raft *r) {
    if (change_goes_on(&r->wish, progress_of(r))) outbox_timer(r->out, RAFT_TIMER_CHANGE, r->options.election_timeout);
}

void raft_change_members(struct raft *r, const struct wish *w) {
    raft_begin_round(r); /* a member that answers this round is reachable now */
    r->wish = change_begin(&r->members, w, r->round, r->log.last, r->now);
    r->wish.progress = progress_of(r);
    outbox_timer(r->out, RAFT_TIMER_CHANGE, r->options.election_timeout);
    raft_maybe_change(r); /* a sole voter needs no answers */
}

/* ---- when a change is committed ---- */

#define FAREWELL_TIMEOUTS 4

static void end_joint(struct raft *r) {
    struct configuration c = r->config;
    c.before = (struct member_set){0};
    append_config(r, &c);
}

void raft_settle(struct raft *r) {
    if (r->config.index > r->commit || (raft_leads(r) && r->commit < r->term_start)) return;
    if (raft_leads(r) && !set_is_empty(&r->config.before)) {
        end_joint(r);
        return;
    }
    if (raft_leads(r) && !r->settled_mono) {
        r->settled_mono = r->now;
        raft_heartbeat_all(r); /* this tells the removed nodes */
    }
    bool leaves = raft_leads(r) && !set_has(&r->config.voters, r->member_index);
    if (leaves && !r->yields) raft_transfer_leadership(r, 0);
    if (leaves || (raft_leads(r) && r->now - r->settled_mono < FAREWELL_TIMEOUTS * r->options.election_timeout)) return;
    r->settling = false;
    choose_heard(r);
}
