/* The coordinator of a transaction, and the steps that a replacement coordinator shares with it.
 *
 *   begin --> COLLECT --all yes--> PRECOMMIT --all acknowledged, or the time is up--> commit
 *                |
 *                +--a no, or the time is up--> abort
 *
 * When the time for acknowledgements is up, those that are missing have crashed: the delay bound guarantees that. */
#include "protocol/three_phase/three_phase.h"

static void abort_all(struct three_phase *t, struct three_phase_live *x) {
    struct member_set told = set_union(&x->voted, &x->awaited); /* they may have prepared by now */
    three_phase_decide(t, x, false, &told);
}

/* All relevant participants have voted yes. Sends them precommit, so that no operational participant is uncertain at
 * the commit. */
void three_phase_precommit(struct three_phase *t, struct three_phase_live *x, const struct member_set *who) {
    struct message m = {.kind = WIRE_COMMIT_PRECOMMIT, .as.commit_precommit = {.transaction = x->id}};
    x->duty = THREE_PRECOMMIT;
    x->awaited = *who;
    set_remove(&x->awaited, t->base.slot);
    if (x->own == OWN_PREPARED) {
        x->own = OWN_PRECOMMITTED;
        commit_state(&t->base, x->id, QRT_TRANSACTION_PRECOMMITTED);
    }
    if (set_is_empty(&x->awaited)) {
        three_phase_decide(t, x, true, who);
        return;
    }
    members_send(&t->base.members, &x->awaited, t->base.out, &m, 0, x->id);
    commit_timer(&t->base, x, t->options.phase_timeout);
}

/* ---- beginning ---- */

static void collect(struct three_phase *t, struct three_phase_live *x, const struct transaction *what,
                    struct bytes data) {
    struct message m = {.kind = WIRE_COMMIT_PREPARE, .as.commit_prepare = {.transaction = x->id, .data = data}};
    x->duty = THREE_COLLECT;
    x->leads = true;
    x->awaited = what->participants;
    set_remove(&x->awaited, t->base.slot);
    if (what->vote == QRT_VOTE_YES) three_phase_prepare(t, x, data);
    if (what->vote) outbox_note(t->base.out, QRT_KIND_VOTE, what->vote, t->base.node, 0, x->id, 0, 0);
    if (what->vote == QRT_VOTE_NO) {
        three_phase_decide(t, x, false, &(struct member_set){0}); /* no participant has heard of it */
        return;
    }
    members_send(&t->base.members, &x->awaited, t->base.out, &m, 0, x->id);
    commit_timer(&t->base, x, t->options.phase_timeout);
    if (set_is_empty(&x->awaited)) three_phase_precommit(t, x, &x->voted);
}

void three_phase_on_propose(struct three_phase *t, const struct event *e) {
    struct bytes data = e->as.propose.data;
    struct transaction what;
    bool sound = commit_read(&t->base, data, &what);
    struct three_phase_live *x = commit_begin(&t->base, e, sound, &what);
    if (!x) return;
    x->token = e->as.propose.token;
    x->everyone = x->writers = what.writers;
    set_add(&x->everyone, t->base.slot);
    collect(t, x, &what, data);
}

/* ---- votes and acknowledgements ---- */

void three_phase_on_vote(struct three_phase *t, const struct message *m, int slot) {
    uint64_t id = m->as.commit_vote.transaction;
    uint8_t vote = m->as.commit_vote.vote;
    bool foreign = transaction_node(id) != t->base.node || transaction_sequence(id) >= t->base.next ||
                   vote < QRT_VOTE_YES || vote > QRT_VOTE_READ_ONLY;
    if (outbox_rejects(t->base.out, m, QRT_DROP_FOREIGN, foreign)) return;
    struct three_phase_live *x = commit_find(&t->base, id);
    if (!x || x->duty != THREE_COLLECT || !set_has(&x->awaited, slot)) {
        outbox_why(t->base.out, "does not wait for this vote");
        return;
    }
    set_remove(&x->awaited, slot);
    if (vote == QRT_VOTE_YES) set_add(&x->voted, slot);
    if (vote == QRT_VOTE_NO)
        abort_all(t, x);
    else if (set_is_empty(&x->awaited))
        three_phase_precommit(t, x, &x->voted);
}

/* Every participant was sent precommit, and gets the decision whether or not it has acknowledged. */
static void commit_all(struct three_phase *t, struct three_phase_live *x) {
    struct member_set told = x->leads ? x->voted : x->everyone;
    three_phase_decide(t, x, true, &told);
}

void three_phase_on_precommit_ack(struct three_phase *t, const struct message *m, int slot) {
    struct three_phase_live *x = commit_find(&t->base, m->as.commit_precommit_ack.transaction);
    if (!x || x->duty != THREE_PRECOMMIT) {
        outbox_why(t->base.out, "does not wait for acknowledgements");
        return;
    }
    set_remove(&x->awaited, slot);
    if (set_is_empty(&x->awaited)) commit_all(t, x);
}

void three_phase_coordinator_timer(struct three_phase *t, struct three_phase_live *x) {
    if (x->duty == THREE_COLLECT)
        abort_all(t, x);
    else
        commit_all(t, x);
}
