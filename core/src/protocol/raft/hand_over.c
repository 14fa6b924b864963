/* Raft: a leader hands on to another member (Ongaro 2014, 3.10).
 *
 *   the leader       takes no proposals until a member that answers now has its whole log; without one it leads on
 *                    after an election timeout. Then it tells everybody who is to follow it, and leads no more
 *   the successor    stands at once, and asks nobody first whether it could win
 *   the others       keep to the old leader no longer (4.2.3), so that they vote for the successor
 *
 * A late order to stand deposes nobody. In the dissertation the leader leads until it is deposed; if it gives up
 * waiting and leads on, an order that is still on its way deposes a leader that works. Here whoever gives the order has
 * stepped down before. An order of term t makes its receiver stand for t + 1 and no more, and who is elected behind it
 * has a term of t + 1 at least.
 *
 * Releases before this one do not know the message. If the successor is of one, nobody stands until somebody misses a
 * leader, as after a crash; others of one keep to the old leader for an election timeout, while the successor goes on
 * asking. */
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

void raft_hand_on(struct raft *r, uint16_t node) {
    r->yields = true;
    r->successor = node;
    outbox_timer(r->out, RAFT_TIMER_HAND_OVER, r->options.election_timeout);
    raft_begin_round(r); /* who answers this one is there now */
    r->yields_round = r->round;
}

static void hand_over(struct raft *r, uint16_t to) {
    struct message m = {.kind = WIRE_HAND_OVER};
    m.as.hand_over.term = r->term;
    m.as.hand_over.to = to;
    become_follower(r, r->term, 0);
    for (uint16_t i = 0; i < r->members.count; i++) /* all that it says was durable when it was elected */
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
