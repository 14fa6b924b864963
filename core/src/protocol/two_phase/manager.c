/* The manager of a transaction (in the coordinator-initiated forms: its coordinator).
 *
 *   begin --> COLLECT --all yes--> commit: forced --> TELL_COMMIT --all acknowledged--> over
 *                |                                         (participant-initiated: over at once)
 *                +--a no, or the time is up--> abort ----> TELL_ABORT  --all acknowledged, or all have voted--> over
 *
 * A manager that crashes in COLLECT knows nothing of the transaction when it comes back, and answers "abort" to every
 * inquiry: it had not decided, and never will decide otherwise. With presumed commit a record forced before the prepare
 * messages lists the participants, and the manager sends them the abort until all have acknowledged. For an unknown
 * transaction it then answers "commit". A commit decision is in the log, with the participants that have yet to
 * acknowledge it. */
#include "base/check.h"
#include "protocol/two_phase/two_phase.h"

/* ---- the end of a transaction here ---- */

static void over(struct two_phase *t, struct two_phase_live *x) {
    bool logged = two_phase_acknowledged(t, x->duty == DUTY_TELL_COMMIT);
    if (logged) two_phase_log_over(t, x->id);
    commit_end(&t->base, x);
}

static bool is_over(const struct two_phase_live *x) {
    if (!set_is_empty(&x->owed)) return false;
    return x->duty == DUTY_TELL_COMMIT || (x->duty == DUTY_TELL_ABORT && set_is_empty(&x->awaited));
}

/* ---- the decision ---- */

/* Whether the decision is forced before it is sent. A commit is, unless all participants are read-only. An abort is
 * forced if it is not presumed, or if a late copy of the first message could begin the transaction again. */
static bool decision_is_forced(const struct two_phase *t, const struct two_phase_live *x, bool commit) {
    if (t->options.form == FORM_COMMIT) return commit;
    if (commit) return x->yes || !set_is_empty(&x->voted);
    if (t->options.form == FORM_PARTICIPANT) return transaction_node(x->id) != t->base.node;
    return t->options.form == FORM_NOTHING;
}

static void decide(struct two_phase *t, struct two_phase_live *x, bool commit) {
    struct member_set told = x->voted, nobody = {0};
    bool acknowledged = two_phase_acknowledged(t, commit), forced = decision_is_forced(t, x, commit);
    uint8_t flags = commit && two_phase_errs(t, TWO_PHASE_COMMIT_BEFORE_DECISION_DURABLE) ? FX_BEFORE_DURABLE : 0;
    if (!commit) told = set_union(&told, &x->awaited); /* they may have prepared by now */
    if (forced || t->options.form == FORM_PARTICIPANT)
        two_phase_log_decided(t, x->id, commit, acknowledged ? &told : &nobody);
    if (forced) commit_force(&t->base, x->id, ENTRY_DECIDED);
    if (t->options.form == FORM_PARTICIPANT) commit_remember(&t->base, x->id, commit);
    commit_decided(&t->base, x->id, commit, x->token, flags);
    x->token = 0;
    x->prepared = false;
    x->duty = commit ? DUTY_TELL_COMMIT : DUTY_TELL_ABORT;
    x->owed = acknowledged ? told : nobody;
    commit_tell_all(&t->base, &told, x->id, commit, flags);
    if (is_over(x))
        over(t, x);
    else
        commit_timer(&t->base, x, acknowledged ? t->options.retry_interval : t->options.vote_timeout);
}

static void maybe_commit(struct two_phase *t, struct two_phase_live *x) {
    if (set_is_empty(&x->awaited)) decide(t, x, true);
}

/* ---- beginning ---- */

/* The sequence below which all of this node's transactions are over, so that no participant will ask about them. */
static uint64_t settled(const struct two_phase *t) {
    if (t->options.form == FORM_PARTICIPANT) return 0; /* nothing is acknowledged: nothing is ever forgotten */
    uint64_t least = t->base.next;
    for (const struct two_phase_live *x = NULL; (x = commit_next(&t->base, x));)
        if (x->duty != DUTY_NONE && transaction_sequence(x->id) < least) least = transaction_sequence(x->id);
    return least;
}

static void ask_for_votes(struct two_phase *t, struct two_phase_live *x, struct bytes data) {
    struct message m = {.kind = WIRE_COMMIT_PREPARE,
                        .as.commit_prepare = {.transaction = x->id, .settled = settled(t), .data = data}};
    members_send(&t->base.members, &x->awaited, t->base.out, &m, 0, x->id);
    commit_timer(&t->base, x, t->options.vote_timeout);
}

/* The manager's own vote. Its decision record also serves as its prepare record, except in the participant-initiated
 * form, which counts a forced write for every participant. */
static void vote_self(struct two_phase *t, struct two_phase_live *x, const struct transaction *what,
                      struct bytes data) {
    if (!what->vote) return;
    set_remove(&x->awaited, t->base.slot);
    x->yes = what->vote == QRT_VOTE_YES;
    if (x->yes && t->options.form == FORM_PARTICIPANT) two_phase_prepare(t, x, what, 0, data);
    outbox_note(t->base.out, QRT_KIND_VOTE, what->vote, t->base.node, 0, x->id, 0, 0);
}

static void collect(struct two_phase *t, struct two_phase_live *x, const struct transaction *what, struct bytes data) {
    x->duty = DUTY_COLLECT;
    x->awaited = what->participants;
    vote_self(t, x, what, data);
    if (what->vote == QRT_VOTE_NO) {
        x->awaited = (struct member_set){0}; /* no participant has heard of it */
        decide(t, x, false);
        return;
    }
    if (t->options.form == FORM_COMMIT && !set_is_empty(&x->awaited)) {
        two_phase_log_collecting(t, x->id, &x->awaited);
        commit_force(&t->base, x->id, ENTRY_COLLECTING);
    }
    ask_for_votes(t, x, data);
    maybe_commit(t, x);
}

/* Participant-initiated, with the manager elsewhere: this node's readiness begins the transaction. */
static void initiate(struct two_phase *t, struct two_phase_live *x, const struct transaction *what, struct bytes data) {
    if (what->vote == QRT_VOTE_NO) {
        outbox_note(t->base.out, QRT_KIND_VOTE, QRT_VOTE_NO, t->base.node, 0, x->id, 0, 0);
        two_phase_abort_alone(t, x->id, false, x->token);
        commit_end(&t->base, x);
        return;
    }
    uint16_t manager = commit_manager(&t->base, x->id);
    struct message m = {.kind = WIRE_COMMIT_BEGIN, .as.commit_begin = {.transaction = x->id, .data = data}};
    two_phase_prepare(t, x, what, 0, data);
    outbox_note(t->base.out, QRT_KIND_VOTE, QRT_VOTE_YES, manager, 0, x->id, 0, 0);
    outbox_send(t->base.out, manager, &m, 0, 0, x->id);
}

/* A participant-initiated transaction also requires that the node that receives it takes part, and that its manager
 * exists. */
static bool may_begin(const struct two_phase *t, const struct transaction *what) {
    if (t->options.form != FORM_PARTICIPANT) return true;
    if (what->vote == 0 || what->vote == QRT_VOTE_READ_ONLY) return false;
    return !t->options.manager || members_index(&t->base.members, (uint16_t)t->options.manager) >= 0;
}

void two_phase_on_propose(struct two_phase *t, const struct event *e) {
    struct bytes data = e->as.propose.data;
    struct transaction what;
    bool sound = commit_read(&t->base, data, &what) && may_begin(t, &what);
    struct two_phase_live *x = commit_begin(&t->base, e, sound, &what);
    if (!x) return;
    x->token = e->as.propose.token;
    if (commit_manager(&t->base, x->id) == t->base.node)
        collect(t, x, &what, data);
    else
        initiate(t, x, &what, data);
}

/* The message also counts as its sender's yes vote. */
void two_phase_on_begin(struct two_phase *t, const struct message *m) {
    uint64_t id = m->as.commit_begin.transaction;
    struct bytes data = m->as.commit_begin.data;
    struct transaction what;
    int from = members_index(&t->base.members, m->from);
    bool mine = t->options.form == FORM_PARTICIPANT && commit_manager(&t->base, id) == t->base.node;
    bool foreign = !mine || transaction_node(id) != m->from || from < 0 || !transaction_sequence(id) ||
                   !commit_read(&t->base, data, &what) || !set_has(&what.writers, from);
    if (outbox_rejects(t->base.out, m, QRT_DROP_FOREIGN, foreign)) return;
    enum transaction_outcome known = commit_outcome(&t->base, id);
    if (known) commit_tell(&t->base, m->from, id, known == OUTCOME_COMMIT, 0);
    if (known || commit_find(&t->base, id)) return;
    struct two_phase_live *x = commit_take(&t->base, id);
    if (!x) return outbox_why(t->base.out, "has too many transactions"); /* the sender will ask, and get an abort */
    set_add(&x->voted, from);
    set_remove(&what.participants, from);
    collect(t, x, &what, data);
}

/* ---- votes and acknowledgements ---- */

/* Answers a waiting participant about a transaction that is not active. An unknown outcome is presumed. */
static void answer_late(struct two_phase *t, const struct message *m, uint64_t id) {
    bool elsewhere = transaction_node(id) != t->base.node;
    if (!elsewhere && transaction_sequence(id) >= t->base.next) {
        outbox_reject(t->base.out, m, QRT_DROP_FOREIGN); /* this node has not given out that number */
        return;
    }
    /* The begin message was lost or is late. It must not begin the transaction if it still arrives. */
    if (elsewhere && !commit_outcome(&t->base, id)) two_phase_abort_alone(t, id, true, 0);
    if (!commit_outcome(&t->base, id)) outbox_why(t->base.out, "does not know the transaction");
    bool commit = t->options.form == FORM_COMMIT || commit_outcome(&t->base, id) == OUTCOME_COMMIT;
    commit_tell(&t->base, m->from, id, commit, 0);
}

void two_phase_on_vote(struct two_phase *t, const struct message *m, int slot) {
    uint64_t id = m->as.commit_vote.transaction;
    uint8_t vote = m->as.commit_vote.vote;
    bool foreign = commit_manager(&t->base, id) != t->base.node || vote < QRT_VOTE_YES || vote > QRT_VOTE_READ_ONLY;
    if (outbox_rejects(t->base.out, m, QRT_DROP_FOREIGN, foreign)) return;
    struct two_phase_live *x = commit_find(&t->base, id);
    if (!x && vote == QRT_VOTE_YES) answer_late(t, m, id);
    if (!x || x->duty == DUTY_NONE || !set_has(&x->awaited, slot)) return;
    set_remove(&x->awaited, slot);
    if (x->duty == DUTY_TELL_ABORT) { /* the decision is on its way to it, or it decided so itself */
        if (vote == QRT_VOTE_READ_ONLY) set_remove(&x->owed, slot);
        if (is_over(x)) over(t, x);
        return;
    }
    if (vote == QRT_VOTE_YES) set_add(&x->voted, slot);
    if (vote == QRT_VOTE_NO)
        decide(t, x, false);
    else
        maybe_commit(t, x);
}

void two_phase_on_ack(struct two_phase *t, const struct message *m, int slot) {
    struct two_phase_live *x = commit_find(&t->base, m->as.commit_ack.transaction);
    bool foreign = commit_manager(&t->base, m->as.commit_ack.transaction) != t->base.node;
    if (outbox_rejects(t->base.out, m, QRT_DROP_FOREIGN, foreign)) return;
    if (!x || x->duty < DUTY_TELL_COMMIT) return;
    set_remove(&x->owed, slot);
    set_remove(&x->awaited, slot);
    if (is_over(x)) over(t, x);
}

/* ---- inquiries, time ---- */

void two_phase_manager_asked(struct two_phase *t, const struct message *m) {
    uint64_t id = m->as.commit_inquiry.transaction;
    struct two_phase_live *x = commit_find(&t->base, id);
    if (x && x->duty == DUTY_COLLECT) return outbox_why(t->base.out, "still waits for votes");
    if (x && x->duty != DUTY_NONE) {
        commit_tell(&t->base, m->from, id, x->duty == DUTY_TELL_COMMIT, 0);
        return;
    }
    answer_late(t, m, id);
}

void two_phase_manager_timer(struct two_phase *t, struct two_phase_live *x) {
    if (x->duty == DUTY_COLLECT) {
        decide(t, x, false);
        return;
    }
    bool commit = x->duty == DUTY_TELL_COMMIT;
    if (!two_phase_acknowledged(t, commit)) { /* a participant that has not voted yet will inquire */
        over(t, x);
        return;
    }
    commit_tell_all(&t->base, &x->owed, x->id, commit, 0);
    commit_timer(&t->base, x, t->options.retry_interval);
}

/* After a restart: resends a decision that not all participants have acknowledged. If the manager had prepared but not
 * decided, it aborts. */
void two_phase_manager_recovered(struct two_phase *t, struct two_phase_live *x) {
    if (x->duty == DUTY_NONE) {
        CHECK(x->prepared && commit_manager(&t->base, x->id) == t->base.node);
        x->duty = DUTY_COLLECT;
        decide(t, x, false);
        return;
    }
    commit_decided(&t->base, x->id, x->duty == DUTY_TELL_COMMIT, 0, 0);
    two_phase_manager_timer(t, x);
}
