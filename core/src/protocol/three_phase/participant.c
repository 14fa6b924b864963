/* A participant of a transaction.
 *
 *   asked --yes--> PREPARED --told that all agree--> PRECOMMITTED --told--> committed
 *                      |                                  |
 *                      +--its coordinator is silent-------+--> termination protocol
 *
 * Termination (Skeen 1982; Bernstein, Hadzilacos and Goodman 1987, section 7.5). The participant with the lowest rank
 * asks all others for their states, and the other operational participants follow its decision:
 *
 *   a node has decided                    it answers with the decision, which all adopt (rules 1, 2)
 *   a node is precommitted                the others are precommitted too, and then all commit (rule 4)
 *   all operational nodes are uncertain   abort, because no node can have committed (rule 3)
 *
 * Each rank waits longer than all lower ranks need, so it takes over only when they have crashed. This depends on the
 * delay bound, as does taking silence for a crash. A partition breaks the bound, and the two sides may then decide
 * differently.
 *
 * A node that has crashed since it voted may have missed what the others did, so it only asks. If all participants have
 * crashed and are back without a decision, then no node has decided (a decision is durable before it is sent), and they
 * abort. */
#include "protocol/three_phase/three_phase.h"

/* ---- voting ---- */

/* How many participants come before this one, the coordinator left out. */
static unsigned rank_of(const struct three_phase *t, const struct three_phase_live *x, int slot) {
    int leader = members_index(&t->base.members, transaction_node(x->id));
    unsigned rank = 0;
    for (int i = 0; i < slot; i++) rank += set_has(&x->writers, i) && i != leader;
    return rank;
}

/* The coordinator and each lower rank need at most two rounds each. */
static void wait_for_others(struct three_phase *t, struct three_phase_live *x) {
    x->duty = THREE_NONE;
    commit_timer(&t->base, x, 2 * t->options.phase_timeout * (1 + (int64_t)rank_of(t, x, t->base.slot)));
}

static void vote_yes(struct three_phase *t, const struct message *m, const struct transaction *what) {
    struct three_phase_live *x = commit_take(&t->base, m->as.commit_prepare.transaction);
    if (!x) {
        outbox_why(t->base.out, "has too many transactions"); /* silence counts as a no */
        return;
    }
    x->everyone = x->writers = what->writers;
    set_add(&x->everyone, members_index(&t->base.members, m->from));
    three_phase_prepare(t, x, m->as.commit_prepare.data);
    commit_vote(&t->base, x->id, QRT_VOTE_YES);
    wait_for_others(t, x);
}

void three_phase_on_prepare(struct three_phase *t, const struct message *m) {
    const struct wire_commit_prepare *p = &m->as.commit_prepare;
    struct transaction what;
    bool foreign = m->from != transaction_node(p->transaction) || !transaction_sequence(p->transaction) || p->settled ||
                   !commit_read(&t->base, p->data, &what) || !what.vote;
    if (outbox_rejects(t->base.out, m, QRT_DROP_FOREIGN, foreign)) return;
    enum transaction_outcome known = commit_outcome(&t->base, p->transaction);
    if (known == OUTCOME_ABORT) commit_vote(&t->base, p->transaction, QRT_VOTE_NO); /* it aborted when a peer asked */
    if (known || commit_find(&t->base, p->transaction)) {
        outbox_why(t->base.out, known ? "has already decided" : "has already voted");
        return;
    }
    switch ((qrt_vote)what.vote) {
    case QRT_VOTE_YES: vote_yes(t, m, &what); break;
    case QRT_VOTE_READ_ONLY: commit_vote(&t->base, p->transaction, QRT_VOTE_READ_ONLY); break;
    case QRT_VOTE_NO:
        three_phase_abort_unheard(t, p->transaction);
        commit_vote(&t->base, p->transaction, QRT_VOTE_NO);
        break;
    }
}

/* ---- precommit and decision ---- */

static void acknowledge(struct three_phase *t, uint16_t to, uint64_t id) {
    struct message m = {.kind = WIRE_COMMIT_PRECOMMIT_ACK, .as.commit_precommit_ack = {.transaction = id}};
    outbox_send(t->base.out, to, &m, 0, 0, id);
}

void three_phase_on_precommit(struct three_phase *t, const struct message *m, int slot) {
    uint64_t id = m->as.commit_precommit.transaction;
    struct three_phase_live *x = commit_find(&t->base, id);
    enum transaction_outcome known = commit_outcome(&t->base, id);
    if (known) {
        outbox_why(t->base.out, "has already decided");
        commit_tell(&t->base, m->from, id, known == OUTCOME_COMMIT, 0);
        return;
    }
    if (!x || x->leads || !set_has(&x->everyone, slot)) {
        outbox_why(t->base.out, "has not voted yes, or takes no precommit from this node");
        outbox_reject(t->base.out, m, QRT_DROP_FOREIGN);
        return;
    }
    if (x->recovering) {
        outbox_why(t->base.out, "has crashed since it voted");
        return;
    }
    if (x->own == OWN_PREPARED) commit_state(&t->base, x->id, QRT_TRANSACTION_PRECOMMITTED);
    x->own = OWN_PRECOMMITTED;
    acknowledge(t, m->from, id);
    wait_for_others(t, x);
}

void three_phase_on_decision(struct three_phase *t, const struct message *m) {
    uint64_t id = m->as.commit_decision.transaction;
    uint8_t outcome = m->as.commit_decision.outcome;
    struct member_set nobody = {0};
    struct three_phase_live *x = commit_find(&t->base, id);
    if (outbox_rejects(t->base.out, m, QRT_DROP_FOREIGN, outcome != OUTCOME_COMMIT && outcome != OUTCOME_ABORT)) return;
    if (!x) {
        outbox_why(t->base.out, commit_outcome(&t->base, id) ? "has already decided" : "does not know the transaction");
        return;
    }
    bool leads_on = x->leads || x->duty == THREE_TERMINATE; /* others may wait for this one */
    struct member_set told = leads_on && !x->recovering ? x->everyone : nobody;
    three_phase_decide(t, x, outcome == OUTCOME_COMMIT, &told);
}

/* ---- termination ---- */

void three_phase_ask(struct three_phase *t, struct three_phase_live *x) {
    struct message m = {.kind = WIRE_COMMIT_STATE_REQUEST,
                        .as.commit_state_request = {.transaction = x->id, .recovering = x->recovering}};
    x->duty = THREE_TERMINATE;
    x->precommits = false;
    x->counted = (struct member_set){0};
    x->awaited = x->everyone;
    set_remove(&x->awaited, t->base.slot);
    members_send(&t->base.members, &x->awaited, t->base.out, &m, 0, x->id);
    commit_timer(&t->base, x, t->options.phase_timeout);
}

/* Rules 3 and 4, once all have answered or the time is up. */
static void terminate(struct three_phase *t, struct three_phase_live *x) {
    struct member_set counted = x->counted, everyone = x->everyone;
    if (x->precommits || x->own == OWN_PRECOMMITTED)
        three_phase_precommit(t, x, &counted);
    else
        three_phase_decide(t, x, false, &everyone);
}

/* After a restart, while no node has told this one the decision. */
static void still_recovering(struct three_phase *t, struct three_phase_live *x) {
    if (set_is_empty(&x->awaited) && set_is_empty(&x->counted)) {
        struct member_set everyone = x->everyone;
        three_phase_decide(t, x, false, &everyone);
        return;
    }
    if (!x->blocked) commit_state(&t->base, x->id, QRT_TRANSACTION_BLOCKED);
    x->blocked = true;
    three_phase_ask(t, x);
}

void three_phase_participant_timer(struct three_phase *t, struct three_phase_live *x) {
    if (x->recovering) {
        still_recovering(t, x);
    } else if (x->duty == THREE_TERMINATE) {
        terminate(t, x);
    } else {
        commit_state(&t->base, x->id, QRT_TRANSACTION_TERMINATING);
        three_phase_ask(t, x);
        if (set_is_empty(&x->awaited)) terminate(t, x);
    }
}

static void reply_state(struct three_phase *t, uint16_t to, uint64_t id, uint8_t state, bool recovering) {
    struct message m = {.kind = WIRE_COMMIT_STATE_REPLY,
                        .as.commit_state_reply = {.transaction = id, .state = state, .recovering = recovering}};
    outbox_send(t->base.out, to, &m, 0, 0, id);
}

/* A state request for a transaction that is neither active nor finished here. Its coordinator has not decided and never
 * will. Any other node has not voted, and aborts so that it never votes yes. */
static void asked_unknown(struct three_phase *t, const struct message *m, uint64_t id) {
    if (transaction_node(id) != t->base.node) {
        three_phase_abort_unheard(t, id);
        commit_tell(&t->base, m->from, id, false, 0);
    } else if (transaction_sequence(id) < t->base.next) {
        reply_state(t, m->from, id, OWN_NONE, true);
    } else {
        outbox_reject(t->base.out, m, QRT_DROP_FOREIGN);
    }
}

void three_phase_on_state_request(struct three_phase *t, const struct message *m, int slot) {
    uint64_t id = m->as.commit_state_request.transaction;
    struct three_phase_live *x = commit_find(&t->base, id);
    enum transaction_outcome known = commit_outcome(&t->base, id);
    if (members_index(&t->base.members, transaction_node(id)) < 0 || !transaction_sequence(id) ||
        m->as.commit_state_request.recovering > 1) {
        outbox_reject(t->base.out, m, QRT_DROP_FOREIGN);
    } else if (known) {
        commit_tell(&t->base, m->from, id, known == OUTCOME_COMMIT, 0);
    } else if (!x) {
        asked_unknown(t, m, id);
    } else if (x->leads) {
        outbox_why(t->base.out, "still coordinates, and will send its decision");
    } else {
        bool before = x->duty == THREE_NONE || rank_of(t, x, slot) < rank_of(t, x, t->base.slot);
        bool takes_over = !m->as.commit_state_request.recovering; /* a restarted node only asks */
        reply_state(t, m->from, id, x->own, x->recovering);
        if (before && takes_over && !x->recovering) wait_for_others(t, x);
    }
}

void three_phase_on_state_reply(struct three_phase *t, const struct message *m, int slot) {
    const struct wire_commit_state_reply *r = &m->as.commit_state_reply;
    struct three_phase_live *x = commit_find(&t->base, r->transaction);
    if (outbox_rejects(t->base.out, m, QRT_DROP_FOREIGN, r->state > OWN_PRECOMMITTED || r->recovering > 1)) return;
    if (!x || x->duty != THREE_TERMINATE || !set_has(&x->awaited, slot)) {
        outbox_why(t->base.out, "does not wait for this state");
        return;
    }
    set_remove(&x->awaited, slot);
    if (!r->recovering) {
        set_add(&x->counted, slot);
        x->precommits = x->precommits || r->state == OWN_PRECOMMITTED;
    }
    if (!set_is_empty(&x->awaited)) return;
    if (!x->recovering)
        terminate(t, x);
    else if (set_is_empty(&x->counted))
        still_recovering(t, x);
}
