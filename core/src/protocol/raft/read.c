/* Raft: linearizable reads without the log (ReadIndex; Ongaro 2014, 6.4).
 *
 * A read may be answered from the machine once
 *  1. the leader knows what was committed when the read came: everything up to max(commit, the first entry of
 *     its own term), by leader completeness;
 *  2. it was still the leader then: a majority answered a round that began after the read came;
 *  3. the machine has applied that far.
 *
 * A round is a number that every append request carries and every answer echoes. Reads that come while a round is under
 * way share the next one. Rounds are numbered within a term, and answers of other terms are ignored, so that no late
 * answer can confirm a round that began after it was sent. An answer has the follower's term. So the answer to a
 * request of an older term echoes no round: its sender may lead again.
 *
 * A follower lets the leader do 1 and 2, and does 3 itself. It requests a read index (WIRE_READ_POINT), one request at
 * a time, and reads that arrive meanwhile share the next request. An answer is valid only for the reads that arrived
 * before its request. So requests are numbered, and no number may repeat, even across restarts. A follower's reads fail
 * when its term ends, because the next leader's log may never reach their read index. */
#include "protocol/raft/raft.h"

#define UNKNOWN UINT64_MAX

void raft_begin_round(struct raft *r) {
    r->round++;
    raft_heartbeat_all(r);
}

void raft_serve_reads(struct raft *r) {
    reads_serve(&r->reads, r->out, r->round_confirmed, r->applied, r->term);
}

static void send_point(struct raft *r, uint16_t to, uint64_t number, uint64_t index) {
    struct message m = {.kind = WIRE_READ_POINT};
    m.as.read_point.term = r->term;
    m.as.read_point.number = number;
    m.as.read_point.index = index;
    outbox_send(r->out, to, &m, FX_BEFORE_DURABLE, r->term, index);
}

/* Answers the followers' requests whose rounds are confirmed. Returns true if other requests wait for the next
 * round. */
static bool answer_questions(struct raft *r) {
    r->asked = false;
    for (uint16_t i = 0; i < r->members.count; i++) {
        struct raft_peer *p = &r->peers[i];
        if (!p->question) continue;
        if (p->point_round > r->round_confirmed) {
            r->asked = true;
            continue;
        }
        send_point(r, r->members.ids[i], p->question, p->point);
        p->question = 0;
    }
    return r->asked;
}

void raft_advance_round(struct raft *r) {
    uint64_t echoed[MEMBERS_MAX];
    for (;;) { /* a sole voter confirms the next round at once */
        r->peers[r->member_index].round = r->round;
        for (uint16_t i = 0; i < r->members.count; i++) echoed[i] = r->peers[i].round;
        /* Any later leader needs the vote of a member of this quorum, and that member answered before it voted. */
        uint64_t confirmed = raft_reached(r, echoed);
        if (confirmed <= r->round_confirmed) return;
        r->round_confirmed = confirmed;
        raft_serve_reads(r);
        bool more = __builtin_expect(r->asked, 0) && answer_questions(r);
        if (confirmed != r->round || !(more || reads_want_more(&r->reads, r->round))) return;
        raft_begin_round(r);
    }
}

/* An index that covers everything that any leader has committed so far. */
static uint64_t read_index(const struct raft *r) {
    if (r->commit < r->term_start && raft_errs(r, RAFT_READ_INDEX_BEFORE_OWN_COMMIT)) return r->commit;
    return r->commit > r->term_start ? r->commit : r->term_start;
}

/* ---- at a follower ---- */

/* If no leader is known, the request is sent later, by a retry. */
static void ask_read_point(struct raft *r) {
    r->asked_mono = r->now;
    if (r->leader) send_point(r, r->leader, r->round, 0);
}

static void ask_next(struct raft *r) {
    r->round++;
    ask_read_point(r);
}

void raft_ask_again(struct raft *r) {
    if (r->round == r->round_confirmed || r->now - r->asked_mono < r->options.heartbeat_interval) return;
    ask_read_point(r);
}

/* Request numbers are not persisted, so each incarnation starts at a pseudo-random number that earlier ones are
 * unlikely to have used. */
static void begin_questions(struct raft *r) {
    r->asks = true;
    r->round = random_mix((uint64_t)r->now ^ r->term << 48) % (RAFT_NUMBER_MAX / 2);
    r->round_confirmed = r->round;
}

void raft_forget_questions(struct raft *r) {
    reads_fail(&r->reads, r->out, 0);
    r->asks = false;
}

static void read_here(struct raft *r, uint64_t token) {
    if (!r->asks) begin_questions(r);
    reads_add(&r->reads, token, r->round + 1, UNKNOWN);
    if (r->round == r->round_confirmed) ask_next(r);
}

static void on_answer(struct raft *r, const struct wire_read_point *a) {
    if (a->term != r->term || !r->asks || r->round == r->round_confirmed) return;
    if (a->number != r->round && !raft_errs(r, RAFT_READ_TOKEN_REUSED)) return;
    for (size_t i = 0; i < r->reads.count; i++) {
        struct waiting_read *read = &r->reads.at[i];
        if (read->round <= r->round && read->index == UNKNOWN) read->index = a->index;
    }
    r->round_confirmed = r->round;
    raft_serve_reads(r);
    if (reads_want_more(&r->reads, r->round)) ask_next(r);
}

/* ---- at the leader ---- */

static void on_question(struct raft *r, const struct wire_read_point *q, int member_index) {
    struct raft_peer *p = &r->peers[member_index];
    if (q->term != r->term || p->question == q->number) return;
    p->question = q->number;
    p->point = read_index(r);
    p->point_round = r->round + 1;
    r->asked = true;
    if (r->round == r->round_confirmed) raft_begin_round(r);
    raft_advance_round(r);
}

void raft_on_read_point(struct raft *r, const struct message *m, int member_index) {
    const struct wire_read_point *p = &m->as.read_point;
    if (!p->term || p->term > RAFT_NUMBER_MAX || !p->number || p->number > RAFT_NUMBER_MAX ||
        p->index > RAFT_NUMBER_MAX)
        outbox_reject(r->out, m, QRT_DROP_CORRUPT);
    else if (p->index && !raft_leads(r))
        on_answer(r, p);
    else if (!p->index && raft_leads(r))
        on_question(r, p, member_index);
}

void raft_on_read(struct raft *r, uint64_t token, uint8_t how) {
    bool leads = raft_leads(r), here = how == READ_ANYWHERE && r->leader && !r->recovering;
    if (!leads && !here) {
        outbox_reply(r->out, token, QRT_ENOTLEADER, r->leader);
        return;
    }
    if (leads && (raft_errs(r, RAFT_READ_BEFORE_CONFIRM) || (how == READ_LEASED && raft_reads_alone(r)))) {
        reads_answer(r->out, token, r->applied, r->term);
        return;
    }
    if (r->reads.count >= (size_t)r->options.max_reads) {
        outbox_reply(r->out, token, QRT_EFULL, r->node);
        return;
    }
    if (!leads) {
        read_here(r, token);
        return;
    }
    reads_add(&r->reads, token, r->round + 1, read_index(r));
    if (r->round == r->round_confirmed) raft_begin_round(r);
    raft_advance_round(r);
}
