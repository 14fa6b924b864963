/* Raft: so many members have lost data that the others cannot elect a leader.
 *
 * After a power cut, each disk may lack a different part of the last writes that it had reported as stored. If a
 * majority of the members is `recovering` then, no member could vote again by the rule of recover.c. But one of the
 * logs may still hold everything.
 *
 * The rule. A recovering member W asks all voters where their logs end, and does so twice:
 *  1. When all have answered, and those that are not recovering form no quorum, W raises its term to T, far above all
 *     terms of the answers, and asks again. Each voter enters T before it answers.
 *  2. When all have given the same answers as before, the best of their logs becomes W's floor: the one with the
 *     highest last term, and among these the longest.
 *  3. From now on W votes, but only for candidates whose log reaches the floor.
 *  4. W counts again as soon as its own log reaches the floor, or holds an entry of term T or later. Until then it
 *     stays `recovering`, also on disk, and after a crash it starts again with the first question.
 *
 * Why that is safe. No log changed between the two answers: unless a member loses data, the end of its log only moves
 * forward, and if it does lose data, `life` changes. So at the moment when W raised its term, the logs of all voters
 * ended as reported.
 *  - Entries. Let e be an entry that was committed with the help of W before W lost data. If any log still holds e, the
 *    best one does: its last entry has the term of e or a later one, and the leaders of later terms had e. Every new
 *    leader needs the vote of a member that had acknowledged e. That member either still holds e, or votes by a floor
 *    that includes e.
 *  - Promises. W has forgotten votes and acknowledgements. They cannot take effect any more, because all voters are in
 *    term T, and ignore leaders and candidates of earlier terms. For the same reason no old message can bring back an
 *    entry that no log holds.
 *  - Terms that all members have forgotten would be dangerous if they were used again. So T is higher by more terms
 *    than a cluster can use in the time whose writes a disk loses.
 * Entries that no log holds are lost. The log of the node says where the best log ends.
 *
 * Nothing changes if a voter does not answer, as its log may be the best one. Nor does W go on if a voter has another
 * configuration, or an empty log: then a disk was replaced, and the right one may still exist.
 *
 * Where nodes can join, W must also know that they never did. Otherwise the voters that it asks may be those of an
 * earlier configuration, and the entries may live on nodes that none of them remembers. No node can join, or be needed
 * for a quorum, before a majority of the first voters has stored a change of members. A member's store records that
 * outside the log (protocol_config.members_changed). So W goes on only if no voter's log or store has held a change.
 * A member whose recovery began without any data cannot tell, even if a deposed leader has filled its log since. It
 * says so with another kind of answer, and W waits if such members could be that majority. */
#include "protocol/raft/raft.h"

#define LEAP 1000  /* how far T is above the highest reported term */
#define PATIENCE 3 /* election timeouts without progress before W asks, or asks again */

static bool reaches(struct raft_end log, struct raft_end floor) {
    return log.term != floor.term ? log.term > floor.term : log.index >= floor.index;
}

static struct raft_end end_of(const struct raft *r) {
    return (struct raft_end){r->log.last_term, r->log.last};
}

/* Whether to keep waiting: this member made progress recently, or has just found a leader, or may still find one. */
static bool should_wait(struct raft *r) {
    struct raft_majority_recovery *u = &r->majority_recovery;
    uint64_t progress = r->commit + r->incoming.stream.size;
    bool led = u->votes && r->leader && r->now - r->contact_mono < r->options.election_timeout;
    if (led || progress != u->progress) u->since_mono = r->now;
    u->progress = progress;
    return r->now - u->since_mono < PATIENCE * r->options.election_timeout;
}

/* Whether a snapshot may replace the log at any moment. */
static bool is_restoring(const struct raft *r) {
    return r->snapshotting || r->restoring;
}

static bool knows_of_change(const struct raft *r) {
    return raft_may_have_grown(r) && (r->config.index || (r->recovering && r->had_change));
}

/* No configuration is at index 1. So the asking member takes that index for another configuration, and waits. */
static uint64_t config_to_report(const struct raft *r) {
    return knows_of_change(r) && r->log.last ? 1 : r->config.index;
}

struct wire_muster raft_report(const struct raft *r, uint64_t nonce) {
    return (struct wire_muster){.nonce = nonce,
                                .term = r->term,
                                .last_index = r->log.last,
                                .last_term = r->log.last_term,
                                .config = config_to_report(r),
                                .life = r->recovering ? r->recover_nonce : 0};
}

static void ask_voters(struct raft *r, const struct member_set *voters) {
    struct raft_answers *a = &r->majority_recovery.now;
    if (!a->nonce) *a = (struct raft_answers){.nonce = raft_draw_nonce(r)};
    struct message m = {.kind = WIRE_MUSTER, .as.muster = raft_report(r, a->nonce)};
    members_send(&r->members, voters, r->out, &m, r->term, r->log.last);
}

void raft_majority_recovery_ask(struct raft *r) {
    struct member_set voters = set_union(&r->config.voters, &r->config.before), others = voters;
    for (uint16_t i = 0; i < r->members.count; i++)
        if (i == r->member_index || set_has(&r->majority_recovery.asks, i)) set_remove(&others, i);
    if (!set_has(&voters, r->member_index) || raft_met(r, QUORUM_WRITE, &others) || should_wait(r)) return;
    if (knows_of_change(r)) return;
    ask_voters(r, &voters);
}

static void count_in(struct raft *r, int member_index, const struct wire_muster *from, bool blank) {
    struct raft_answers *a = &r->majority_recovery.now;
    struct raft_end end = {from->last_term, from->last_index};
    set_add(&a->heard, member_index);
    if (blank) set_add(&a->blank, member_index);
    if (!from->life) set_add(&a->counts, member_index);
    if (from->config != r->config.index || !end.index) a->unfit = true;
    if (from->term > a->term) a->term = from->term;
    a->sum += hash_fold(hash_fold(hash_fold((uint64_t)member_index + 1, end.term), end.index), from->life);
    if (a->who && reaches(a->best, end)) return;
    a->best = end;
    a->who = r->members.ids[member_index];
}

static void set_floor(struct raft *r) {
    struct raft_majority_recovery *u = &r->majority_recovery;
    u->votes = true;
    u->floor = u->now.best;
    u->since_mono = r->now;
    outbox_note(r->out, QRT_KIND_CAUGHT_UP, 1, u->now.who, r->term, r->log.last, u->floor.index, 0);
    if (reaches(end_of(r), u->floor)) raft_count_again(r, r->log.last);
}

static const char *why_not_go_on(const struct raft *r) {
    const struct raft_answers *a = &r->majority_recovery.now;
    if (a->unfit) return "waits, because a voter has an empty log or knows of another configuration";
    if (raft_met(r, QUORUM_WRITE, &a->blank)) return "waits, because a quorum may have forgotten a change of members";
    if (raft_met(r, QUORUM_WRITE, &a->counts)) return "waits, because the intact voters can commit";
    return is_restoring(r) ? "waits for a snapshot" : NULL;
}

/* Called when all other voters have answered. */
static void conclude(struct raft *r, const struct member_set *voters) {
    struct raft_majority_recovery *u = &r->majority_recovery;
    struct wire_muster own = raft_report(r, 0);
    uint64_t before = u->before;
    count_in(r, r->member_index, &own, r->blank);
    u->now.nonce = u->before = 0;
    const char *obstacle = why_not_go_on(r);
    outbox_why(r->out, obstacle);
    if (obstacle) return;
    if (u->now.sum == before) {
        set_floor(r);
        return;
    }
    u->before = u->now.sum;
    become_follower(r, u->now.term + LEAP, 0);
    u->cut = r->term;
    raft_save(r);
    ask_voters(r, voters);
}

static void answer_muster(struct raft *r, const struct message *m) {
    if (is_restoring(r)) return; /* the sender retries */
    if (m->as.muster.term > r->term) {
        if (raft_is_sticky(r)) return;
        become_follower(r, m->as.muster.term, 0);
        raft_save(r);
    }
    struct wire_muster own = raft_report(r, m->as.muster.nonce);
    own.answer = 1;
    struct message a = {.kind = WIRE_MUSTER, .as.muster = own};
    if (r->blank)
        a = (struct message){
            .kind = WIRE_BLANK_MUSTER,
            .as.blank_muster = {own.nonce, own.term, own.last_index, own.last_term, own.config, own.life}};
    outbox_send(r->out, m->from, &a, 0, r->term, r->log.last);
}

static void on_muster_answer(struct raft *r, const struct wire_muster *a, int member_index, bool blank) {
    struct member_set voters = set_union(&r->config.voters, &r->config.before), missing = voters;
    bool asked = r->recovering && a->nonce && a->nonce == r->majority_recovery.now.nonce;
    if (!asked || !set_has(&voters, member_index) || set_has(&r->majority_recovery.now.heard, member_index)) return;
    count_in(r, member_index, a, blank);
    set_remove(&missing, r->member_index);
    if (set_holds(&r->majority_recovery.now.heard, &missing)) conclude(r, &voters);
}

static bool is_corrupt_muster(const struct wire_muster *a) {
    return a->term > RAFT_NUMBER_MAX || a->last_index > RAFT_NUMBER_MAX || a->last_term > a->term ||
           a->config > a->last_index || a->answer > 1;
}

void raft_on_majority_recovery(struct raft *r, const struct message *m, int member_index) {
    if (outbox_rejects(r->out, m, QRT_DROP_CORRUPT, is_corrupt_muster(&m->as.muster))) return;
    if (raft_survey_takes(r, m, member_index) || member_index < 0) return;
    if (m->as.muster.answer)
        on_muster_answer(r, &m->as.muster, member_index, false);
    else
        answer_muster(r, m);
}

void raft_on_blank_answer(struct raft *r, const struct message *m, int member_index) {
    const struct wire_blank_muster *b = &m->as.blank_muster;
    const struct wire_muster a = {b->nonce, b->term, b->last_index, b->last_term, b->config, b->life, 1};
    if (outbox_rejects(r->out, m, QRT_DROP_CORRUPT, is_corrupt_muster(&a) || !a.life)) return;
    on_muster_answer(r, &a, member_index, true);
}

bool raft_may_vote(const struct raft *r, const struct wire_vote_request *q) {
    return !r->recovering || (r->majority_recovery.votes &&
                              reaches((struct raft_end){q->last_term, q->last_index}, r->majority_recovery.floor));
}

bool raft_has_floor(const struct raft *r) {
    return r->majority_recovery.votes && !r->restoring && log_knows(&r->log, r->durable) &&
           log_term(&r->log, r->durable) >= r->majority_recovery.cut;
}
