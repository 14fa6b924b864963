/* Raft: leadership transfer (Ongaro 2014, 3.10).
 *
 *   the leader      refuses proposals until a reachable member has its whole log. Then it steps down and tells all
 *                   members the successor. If no member qualifies within an election timeout, it continues to lead
 *   the successor   starts an election at once, without a pre-vote
 *   the others      drop their stickiness to the old leader (4.2.3), so that they vote for the successor
 *
 * A late hand_over message deposes no leader. In the dissertation, the leader leads until it is deposed. If it gives up
 * waiting and continues to lead, a message that is still in flight then deposes a working leader. Here the sender has
 * already stepped down. A message of term t makes its receiver campaign only for term t + 1, and any leader that is
 * elected after the message has a term of at least t + 1. */
#include "protocol/raft/raft.h"

qrt_status raft_refuses(const void *state, const struct wish *w, struct error *e) {
    const struct raft *r = state;
    const struct change_leader leader = {.node = r->node,
                                         .members = &r->members,
                                         .config = &r->config,
                                         .quorum = &r->quorum,
                                         .fresh = r->commit < r->term_start,
                                         .yields = r->yields,
                                         .changing = raft_is_changing(r)};
    if (!raft_leads(r)) return error_set(e, QRT_ENOTLEADER, "n%u is not the leader", r->node);
    if (change_refused(&leader, w, e)) return e->status;
    uint16_t successor = w->what == CHANGE_LEADER && w->count ? w->nodes[0] : 0;
    if (successor && r->peers[members_index(&r->members, successor)].full)
        return error_set(e, QRT_EFULL, "the disk of n%u is full: as the leader it could not accept proposals",
                         successor);
    return QRT_OK;
}

void raft_transfer_leadership(struct raft *r, uint16_t node) {
    r->yields = true;
    r->successor = node;
    outbox_timer(r->out, RAFT_TIMER_HAND_OVER, r->options.election_timeout);
    raft_begin_round(r); /* a member that answers this round is reachable now */
    r->yields_round = r->round;
}

static void hand_over(struct raft *r, uint16_t to) {
    struct message m = {.kind = WIRE_HAND_OVER};
    m.as.hand_over.term = r->term;
    m.as.hand_over.to = to;
    become_follower(r, r->term, 0);
    for (uint16_t i = 0; i < r->members.count; i++) /* its term has been durable since its election */
        if (i != r->member_index && (!r->members.returns || set_has(&r->heard, i)))
            outbox_send(r->out, r->members.ids[i], &m, FX_BEFORE_DURABLE, r->term, r->log.last);
}

void raft_maybe_hand_over(struct raft *r, uint16_t member_index) {
    const struct raft_peer *p = &r->peers[member_index];
    uint16_t node = r->members.ids[member_index];
    if (!raft_leads(r) || r->barred || (r->successor && r->successor != node) ||
        !set_has(&r->config.voters, member_index))
        return;
    if (p->round >= r->yields_round && p->counted == r->log.last && !p->full) hand_over(r, node);
}

void raft_on_hand_over(struct raft *r, const struct message *m) {
    const struct wire_hand_over *q = &m->as.hand_over;
    bool corrupt = !q->term || q->term > RAFT_NUMBER_MAX || members_place(&r->members, q->to) < 0;
    if (outbox_rejects(r->out, m, QRT_DROP_CORRUPT, corrupt)) return;
    bool follows = r->role == QRT_ROLE_FOLLOWER || r->role == QRT_ROLE_PRE_CANDIDATE;
    if (q->term != r->term || !follows) return;
    raft_lease_handed_over(r);
    r->leader = 0;
    if (q->to == r->node && !r->full && raft_may_stand(r)) become_candidate(r);
}
