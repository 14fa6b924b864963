/* Paxos: the proposer (Lamport 2001, section 2.2: phases 1a and 2a).
 *
 *   idle --- a proposal ---> preparing --- a quorum of promises ---> accepting --- a quorum of acceptances ---> decided
 *              (begin_ballot)    ^ ^           (begin_accepting)         |
 *              silence: ask again' '------ preempted, after a pause -----'
 *
 * Rivals that preempt each other forever would prevent any decision. So each pauses for a random time, whose bound
 * doubles with every ballot that it lost. */
#include "protocol/paxos/paxos.h"

#include "base/check.h"

#define BACKOFF_DOUBLINGS 10

static struct bytes bytes_in(const struct buffer *b) {
    return bytes_of(b->data, b->size);
}

static void set_value(struct buffer *b, struct bytes value) {
    buffer_clear(b);
    buffer_append(b, value.data, value.size);
}

static enum quorum_phase phase_of(const struct paxos *p) {
    return p->proposer.phase == PAXOS_PREPARING ? QUORUM_READ : QUORUM_WRITE;
}

/* The quorum rule numbers the acceptors from 0. */
static bool is_quorum(const struct paxos *p) {
    struct member_set acceptors = {0};
    for (uint16_t i = p->first_acceptor; i < p->base.members.count; i++)
        if (set_has(&p->proposer.answered, i)) set_add(&acceptors, i - p->first_acceptor);
    return quorum_rule_met(&p->quorum, phase_of(p), acceptors.words);
}

/* Counts an answer, and returns whether it completes a quorum. A quorum ends the phase, so this is true only once per
 * phase. */
static bool count_answer(struct paxos *p, int slot) {
    struct paxos_proposer *a = &p->proposer;
    if (set_has(&a->answered, slot)) return false;
    set_add(&a->answered, slot);
    return is_quorum(p);
}

static void clear_answers(struct paxos_proposer *a) {
    a->answered = (struct member_set){0};
    a->own_record = 0;
}

/* How many other acceptors are asked at first: all, or just a quorum if the proposer is thrifty. */
static size_t asked_at_first(const struct paxos *p) {
    size_t own = paxos_accepts(p), others = (size_t)(p->base.members.count - p->first_acceptor) - own;
    size_t enough = p->quorum.size[phase_of(p)]; /* 0: the rule is not based on counts */
    return p->options.thrifty && enough && enough - own < others ? enough - own : others;
}

/* Asks `wanted` of the acceptors that have not answered in this phase, chosen at random if there are more. */
static void ask_acceptors(struct paxos *p, size_t wanted) {
    const struct paxos_proposer *a = &p->proposer;
    size_t left = 0;
    struct message m = {.kind = WIRE_PAXOS_PREPARE, .as.paxos_prepare = {a->instance, a->ballot}};
    if (a->phase == PAXOS_ACCEPTING)
        m = (struct message){.kind = WIRE_PAXOS_ACCEPT,
                             .as.paxos_accept = {a->instance, a->ballot, bytes_in(&a->value)}};
    for (uint16_t i = p->first_acceptor; i < p->base.members.count; i++)
        left += i != p->base.slot && !set_has(&a->answered, i);
    for (uint16_t i = p->first_acceptor; i < p->base.members.count; i++) {
        if (i == p->base.slot || set_has(&a->answered, i)) continue;
        bool asked = wanted >= left || random_below(&p->base.random, left) < wanted;
        left--;
        if (!asked) continue;
        wanted--;
        outbox_send(p->base.out, p->base.members.ids[i], &m, 0, a->ballot, a->instance);
    }
}

/* Sets the retry timer to one to two times the option `retry`. */
static void wait_for_answers(struct paxos *p) {
    int64_t t = p->options.retry;
    outbox_timer(p->base.out, PAXOS_TIMER_BALLOT, t + (int64_t)random_below(&p->base.random, (uint64_t)t));
}

/* An acceptor has promised a higher ballot. Our next ballot begins after a random backoff. */
static void preempt(struct paxos *p, uint64_t promised) {
    struct paxos_proposer *a = &p->proposer;
    if (paxos_round(promised) > a->round_seen) a->round_seen = paxos_round(promised);
    if (a->preempted) return;
    a->preempted = true;
    uint32_t doublings = a->attempts < BACKOFF_DOUBLINGS ? a->attempts : BACKOFF_DOUBLINGS;
    a->attempts++;
    outbox_timer(p->base.out, PAXOS_TIMER_BALLOT,
                 (int64_t)random_below(&p->base.random, (uint64_t)p->options.backoff << doublings) + 1);
}

/* Phase 1a. The record of our own promise makes the ballot durable, and the driver holds the questions until it is. */
static void begin_ballot(struct paxos *p) {
    struct paxos_proposer *a = &p->proposer;
    uint64_t round = paxos_round(instances_at(&p->base.instances, a->instance)->promised);
    if (a->round_seen > round) round = a->round_seen;
    CHECK(round + 1 < PAXOS_ROUND_MAX);
    a->ballot = (round + 1) << 16 | p->base.node;
    a->phase = PAXOS_PREPARING;
    a->preempted = false;
    a->adopted = 0;
    set_value(&a->value, bytes_in(&a->mine));
    clear_answers(a);
    a->own_record = paxos_promise_own(p, a->instance, a->ballot);
    paxos_note(p, QRT_BALLOT_PREPARE, 0, a->instance, a->ballot, 0, (struct bytes){0});
    ask_acceptors(p, asked_at_first(p));
    wait_for_answers(p);
}

/* Phase 2a. Our own acceptance is persisted after the requests are sent, so that they need not wait for its record. */
static void begin_accepting(struct paxos *p) {
    struct paxos_proposer *a = &p->proposer;
    struct bytes value = bytes_in(&a->value);
    a->phase = PAXOS_ACCEPTING;
    clear_answers(a);
    paxos_note(p, QRT_BALLOT_ACCEPT, 0, a->instance, a->ballot, a->adopted, value);
    ask_acceptors(p, asked_at_first(p));
    if (!a->preempted) wait_for_answers(p);
    if (!paxos_accepts(p)) return;
    a->own_record = paxos_accept_own(p, a->instance, a->ballot, value);
    if (!a->own_record) preempt(p, instances_at(&p->base.instances, a->instance)->promised);
}

static void conclude(struct paxos *p) {
    const struct paxos_proposer *a = &p->proposer;
    if (a->phase == PAXOS_PREPARING)
        begin_accepting(p);
    else
        paxos_decide(p, a->instance, a->ballot, bytes_in(&a->value), true);
}

/* P2c: the value of the highest ballot that any of the quorum has accepted must be proposed again. */
static void adopt(struct paxos *p, uint64_t accepted, struct bytes value) {
    struct paxos_proposer *a = &p->proposer;
    if (accepted <= a->adopted) return;
    a->adopted = accepted;
    set_value(&a->value, value);
}

/* Says why an answer does not count. */
static void ignore_late(struct paxos *p) {
    outbox_why(p->base.out, "has left that phase");
}

void paxos_on_promise(struct paxos *p, const struct message *m, int slot) {
    const struct wire_paxos_promise *q = &m->as.paxos_promise;
    const struct paxos_proposer *a = &p->proposer;
    bool corrupt = !instances_fits(q->instance) || !paxos_ballot_fits(p, q->ballot) ||
                   q->value.size > DECISION_VALUE_MAX || q->accepted >= q->ballot ||
                   (q->accepted && !paxos_ballot_fits(p, q->accepted)) || slot < p->first_acceptor;
    if (outbox_rejects(p->base.out, m, QRT_DROP_CORRUPT, corrupt)) return;
    bool current = q->ballot == a->ballot || paxos_errs(p, PAXOS_STALE_PROMISE_COUNTED);
    if (a->phase != PAXOS_PREPARING || q->instance != a->instance || !current) return ignore_late(p);
    if (!set_has(&a->answered, slot)) adopt(p, q->accepted, q->value);
    if (count_answer(p, slot)) conclude(p);
}

void paxos_on_accepted(struct paxos *p, const struct message *m, int slot) {
    const struct wire_paxos_accepted *q = &m->as.paxos_accepted;
    const struct paxos_proposer *a = &p->proposer;
    bool corrupt = !instances_fits(q->instance) || !paxos_ballot_fits(p, q->ballot) || slot < p->first_acceptor;
    if (outbox_rejects(p->base.out, m, QRT_DROP_CORRUPT, corrupt)) return;
    if (a->phase != PAXOS_ACCEPTING || q->instance != a->instance || q->ballot != a->ballot) return ignore_late(p);
    if (count_answer(p, slot)) conclude(p);
}

/* A quorum may still be found among the others; the pause runs meanwhile. */
void paxos_on_refuse(struct paxos *p, const struct message *m, int slot) {
    const struct wire_paxos_refuse *q = &m->as.paxos_refuse;
    bool corrupt = !instances_fits(q->instance) || !paxos_ballot_fits(p, q->ballot) ||
                   !paxos_ballot_fits(p, q->promised) || q->promised <= q->ballot || slot < p->first_acceptor;
    if (outbox_rejects(p->base.out, m, QRT_DROP_CORRUPT, corrupt)) return;
    if (!p->proposer.phase || q->instance != p->proposer.instance || q->ballot != p->proposer.ballot)
        return ignore_late(p);
    preempt(p, q->promised);
}

/* Until our own promise counts, only the acceptor's state holds the value that it reports. An acceptance above our
 * ballot is later than the promise, and is no part of it. */
void paxos_adopt_own(struct paxos *p, uint64_t instance) {
    const struct paxos_proposer *a = &p->proposer;
    const struct decree *i = instances_at(&p->base.instances, instance);
    if (a->phase == PAXOS_PREPARING && a->instance == instance && a->own_record && i->accepted < a->ballot)
        adopt(p, i->accepted, instances_value(&p->base.instances, instance));
}

/* Our own promise or acceptance is durable, and counts like any other. */
void paxos_on_own_record(struct paxos *p) {
    struct paxos_proposer *a = &p->proposer;
    if (!a->phase || !a->own_record || p->base.stored < a->own_record) return;
    paxos_adopt_own(p, a->instance);
    a->own_record = 0;
    if (!paxos_accepts(p)) return; /* a proposer that is no acceptor only had to persist its ballot */
    if (count_answer(p, p->base.slot)) conclude(p);
}

void paxos_on_ballot_timer(struct paxos *p) {
    if (!p->proposer.phase) return;
    if (p->proposer.preempted) {
        begin_ballot(p);
        return;
    }
    ask_acceptors(p, p->base.members.count);
    wait_for_answers(p);
}

void paxos_end_ballot(struct paxos *p, uint64_t ballot, struct bytes decided) {
    struct paxos_proposer *a = &p->proposer;
    decisions_answer(&p->base, a->instance, ballot, decided);
    a->phase = PAXOS_IDLE;
    a->preempted = false;
    a->attempts = 0;
    a->instance = a->ballot = a->adopted = a->round_seen = 0;
    buffer_clear(&a->mine);
    buffer_clear(&a->value);
    clear_answers(a);
    outbox_timer(p->base.out, PAXOS_TIMER_BALLOT, INT64_MAX);
}

void paxos_on_propose(struct paxos *p, const struct event *e) {
    bool open = (p->roles & PAXOS_PROPOSER) && !p->base.recovering;
    uint16_t elsewhere = p->base.slot == 0 ? 0 : p->base.members.ids[0];
    if (!decisions_wait(&p->base, e, open, p->base.instances.known + 1, elsewhere)) return;
    if (p->proposer.phase) return; /* it joins the ballot under way (invariant 3) */
    p->proposer.instance = p->base.instances.known + 1;
    set_value(&p->proposer.mine, e->as.propose.data);
    begin_ballot(p);
}
