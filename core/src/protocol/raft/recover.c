/* Raft: a member whose disk was wiped, or damaged.
 *
 * It has forgotten three things that others may still rely on: its term, votes that it gave, and entries that it
 * acknowledged. Until it can honour all three again it is `recovering`: it follows and stores, but it neither votes nor
 * campaigns, and its answers say that they do not count, for commitment, reads or the quorum check. The mark is in
 * every record, so that a crash on the way leaves it recovering.
 *
 * The rule. It asks all members, with a nonce drawn for this incarnation, until
 *  1. a leader has appended a fresh entry f after the question, and has told its index;
 *  2. f (same index and term) is in its own durable log, and it has learnt that f is committed.
 * Then it counts again, and spends its vote of the current term on itself. If the other members form no quorum, it
 * waits for ever: only an operator may give up acknowledged writes (raft_pardon).
 *
 * Why that is safe. Let t be the term in which f was committed and R the quorum that made it so; W, the
 * recovering member, is not in R, because its answers did not count.
 *  - Entries. Let W have acknowledged e in term s before the wipe. s > t cannot be: the leader of s was elected before
 *    the wipe by a majority V, which shares a member other than W with R; that member had voted in s when it
 *    acknowledged f in t < s, which no member does. So s <= t, and the leader of t has e if e can ever be committed: it
 *    wrote e itself, or was elected by votes each checked against a log that still held what its voter had
 *    acknowledged. It has f too, and e comes before f, because the leader of s was elected before f was created, and a
 *    log that holds e agrees with that leader's up to e. So W's log, which reaches f, holds whatever may be committed
 *    with W's acknowledgement. (Catching up with the logs of a majority would not be enough: an acknowledgement of W
 *    may still be in flight, and others may complete its majority later.)
 *  - Votes. Let W have voted for C in term s before the wipe. If s <= t, W knows t when it learns of the commit, and
 *    votes only above it. If s > t, the leader may not know of s, so no answer can warn W; but C cannot
 *    win any more. It needs a majority, which shares a member X other than W with R. X acknowledged f before it voted
 *    in s, and so votes only for a log that reaches f's; but C sent its vote requests before the wipe, before f was
 *    created. If C has lost its disk too, it may ask for votes in s a second time: late_votes.c covers that.
 *  - X itself may have been wiped and recovered in between; then the same argument applies to X's recovery,
 *    which is earlier, and so on to the first.
 * If compaction hides f from W (a snapshot covers it), W asks again with a new nonce.
 *
 * A damaged member keeps what its log and checkpoints still hold: a term, perhaps a vote, and a log, all of one moment
 * before the damage. It follows the same rule, and the same argument holds, because it never needs W to be empty:
 *  - What W keeps was true once. An older term and vote make it refuse what it refused then, and never let it grant
 *    more: it grants nothing before it has caught up, and then in no term up to t. If its kept term is above the
 *    others', its answers carry it, and the leader that it needs is elected above it.
 *  - Its log was W's log at that moment, so every entry in it was its leader's at the time and log matching holds: once
 *    f is in it, it agrees with the leader of t up to f. What conflicts is truncated on the way as from any follower. f
 *    itself cannot be in what was kept, as it was created after the question.
 *  - If W led a term, entries of that term may be lost with the record of it. W cannot lead that term again: its vote
 *    there went to itself, and the argument on votes covers that vote like any other.
 *  - What W acknowledged is still counted by the leader of that term. The argument on entries covers this. The leader's
 *    view of where W's log ends falls as it does for a wiped one. */
#include "protocol/raft/raft.h"

static void ask(struct raft *r) {
    struct message m = {.kind = WIRE_RECOVER_REQUEST};
    m.as.recover_request.nonce = r->recover_nonce;
    /* With succession or returns, most member indexes are unused, so ask only the known members. A member that was
     * added since contacts us if it leads. */
    members_send(&r->members, r->members.succession || r->members.returns ? &r->heard : NULL, r->out, &m, r->term,
                 r->log.last);
    outbox_timer(r->out, RAFT_TIMER_RECOVER, r->options.heartbeat_interval);
}

/* Two incarnations must not share a nonce, even if their seeds do. */
uint64_t raft_draw_nonce(struct raft *r) {
    return (random_u64(&r->random) ^ random_mix((uint64_t)r->now)) | 1;
}

static void ask_anew(struct raft *r) {
    r->recover_nonce = raft_draw_nonce(r);
    r->recover_target = r->recover_term = 0;
    ask(r);
}

void raft_recover_begin(struct raft *r) {
    r->recovering = true;
    raft_set_role(r, QRT_ROLE_RECOVERING);
    r->unsaved = true;
    raft_save(r);
    ask_anew(r);
}

void raft_on_recover_timer(struct raft *r) {
    if (r->recovering) ask(r);
}

/* A follower answers too, because it may know a later term. */
void raft_on_recover_request(struct raft *r, const struct message *m, int member_index) {
    if (r->recovering) return;
    struct raft_peer *p = &r->peers[member_index];
    uint64_t nonce = m->as.recover_request.nonce, last = r->log.last;
    if (raft_leads(r)) {
        if (p->recover_nonce != nonce) {
            if (raft_is_full(r)) return; /* the sender retries */
            raft_append(r, ENTRY_NOOP, 0, 0, (struct bytes){0}, 0);
            p->recover_nonce = nonce;
            p->recover_index = r->log.last;
            raft_probe_from(r, p, r->log.last);
            raft_replicate_all(r);
        }
        last = p->recover_index;
    }
    struct message a = {.kind = WIRE_RECOVER_REPLY};
    a.as.recover_reply.nonce = nonce;
    a.as.recover_reply.term = r->term;
    a.as.recover_reply.last_index = last;
    a.as.recover_reply.commit = r->commit;
    a.as.recover_reply.leader = raft_leads(r);
    outbox_send(r->out, m->from, &a, 0, r->term, last);
}

void raft_on_recover_reply(struct raft *r, const struct message *m) {
    const struct wire_recover_reply *a = &m->as.recover_reply;
    bool corrupt = a->term > RAFT_NUMBER_MAX || a->last_index > RAFT_NUMBER_MAX || a->leader > 1;
    if (outbox_rejects(r->out, m, QRT_DROP_CORRUPT, corrupt)) return;
    if (!r->recovering || a->nonce != r->recover_nonce) return;
    if (a->term > r->term) {
        become_follower(r, a->term, 0);
        raft_save(r);
    }
    if (a->leader && a->term >= r->recover_term) {
        r->recover_term = a->term;
        r->recover_target = a->last_index;
    }
    raft_maybe_caught_up(r);
}

void raft_maybe_caught_up(struct raft *r) {
    uint64_t target = r->recover_target;
    if (!r->recovering || !target || r->restoring || r->commit < target || r->durable < target) return;
    if (!log_knows(&r->log, target) || log_term(&r->log, target) != r->recover_term) {
        ask_anew(r); /* another entry replaced it, or a snapshot covers it */
        return;
    }
    r->vote = r->node;
    r->recovering = false;
    r->unsaved = true;
    r->caught_up = target; /* the note waits for the record: until it is durable a crash would undo it */
    outbox_timer(r->out, RAFT_TIMER_RECOVER, INT64_MAX);
    raft_set_role(r, QRT_ROLE_FOLLOWER);
    raft_start_election_timer(r);
}
