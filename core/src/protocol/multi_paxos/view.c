/* Multi-Paxos's read-only functions: status, inspect, fingerprint, invariants. */
#include <inttypes.h>

#include "protocol/multi_paxos/multi_paxos.h"
#include "protocol/shared/view.h"

void multi_status(const void *state, struct protocol_status *s) {
    const struct multi *p = state;
    s->role = p->role;
    s->changing = multi_leads(p) && (p->commit < p->start || multi_is_changing(p));
    configuration_status(&p->config, &p->members, s);
    s->leader = p->leader;
    s->term = p->promised;
    s->first = log_first(&p->log);
    s->last = p->log.last;
    s->commit = p->commit;
    s->applied = p->applied;
    s->saved = p->snapshot.index;
    s->saving = multi_owes_checkpoint(p);
}

bool multi_entry(const void *state, uint64_t index, struct entry *entry) {
    const struct multi *p = state;
    return log_entry(&p->log, index, entry);
}

static void prove_log(const struct multi *p, uint64_t index, struct proof *proof) {
    if (!log_knows(&p->log, index)) return;
    proof->index = index;
    proof->hash = log_hash(&p->log, index);
}

/* An acceptance proves the sender's log up to its end. A prepare or a promise proves the ballot. An accept proves the
 * leader's ballot and its chosen prefix. A recovering member has promised nothing yet. */
bool multi_proves(const void *state, const struct message *m, struct proof *proof) {
    const struct multi *p = state;
    const struct wire_multi_accepted *a = &m->as.multi_accepted;
    const struct wire_multi_accept *q = &m->as.multi_accept;
    switch (m->kind) {
    case WIRE_MULTI_ACCEPTED:
        *proof = (struct proof){a->ballot};
        if (a->ballot == p->promised && multi_leads(p)) prove_log(p, a->last, proof);
        return a->counts;
    case WIRE_MULTI_ACCEPT:
        *proof = (struct proof){q->ballot};
        if (q->ballot == p->promised) prove_log(p, q->commit < p->commit ? q->commit : p->commit, proof);
        return true;
    case WIRE_MULTI_PREPARE: *proof = (struct proof){m->as.multi_prepare.ballot}; return true;
    case WIRE_MULTI_PROMISE: *proof = (struct proof){m->as.multi_promise.ballot}; return true;
    default: return false;
    }
}

const char *multi_role_name(const struct multi *p) {
    static const char *const names[] = {"starting", "acceptor", "?", "candidate", "leader", "learner"};
    return p->role < sizeof names / sizeof *names ? names[p->role] : "?";
}

void multi_inspect(const void *state, inspect_fn *field, void *context) {
    const struct multi *p = state;
    field(context, "role", multi_role_name(p));
    view_number(field, context, "promised", p->promised);
    view_number(field, context, "accepted", p->log.last_term);
    view_number(field, context, "leader", p->leader);
    view_number(field, context, "commit", p->commit);
    view_number(field, context, "applied", p->applied);
    view_number(field, context, "durable", p->durable);
    view_number(field, context, "first", log_first(&p->log));
    view_number(field, context, "last", p->log.last);
    view_number(field, context, "snapshot", p->snapshot.index);
    view_number(field, context, "pending_reads", p->reads.count);
    if (p->members.count > p->quorum.nodes) configuration_inspect(&p->config, &p->members, field, context);
    for (uint16_t i = 0; multi_leads(p) && i < p->members.count; i++)
        if (i != p->slot && set_has(&p->present, i))
            view_peer(field, context, p->members.ids[i], "accepted", p->peers[i].match);
}

static uint64_t fold_peer(uint64_t f, const struct multi *p, int slot) {
    const struct multi_peer *q = &p->peers[slot];
    f = hash_fold(f, (uint64_t)q->hears | (uint64_t)q->served << 1 | (uint64_t)set_has(&p->answered, slot) << 3 |
                         (uint64_t)set_has(&p->first, slot) << 4);
    f = hash_fold(hash_fold(hash_fold(f, q->life), q->recover_index), q->counted);
    f = flow_fold(hash_fold(hash_fold(f, q->sent.index), q->sent.checksum), &q->window, &q->doubt);
    if (q->lags || q->lost || q->log_from) f = hash_fold(f, q->log_from << 2 | (uint64_t)q->lost << 1 | q->lags);
    return hash_fold(hash_fold(hash_fold(hash_fold(f, q->match), q->next), q->from), q->round);
}

static uint64_t fold_log(uint64_t f, const struct multi *p) {
    f = hash_fold(hash_fold(f, p->log.base), p->log.base_hash);
    f = hash_fold(hash_fold(f, p->log.last), p->log.last_hash); /* the prefix hash covers all entries in between */
    f = hash_fold(hash_fold(hash_fold(f, p->commit), p->applied), p->durable);
    for (uint64_t i = p->applied + 1; i <= p->log.last; i++)
        if (log_has(&p->log, i)) f = hash_fold(f, log_slot_of(&p->log, i)->token);
    for (uint32_t i = 0; i < p->pending.count; i++) {
        const struct pending_record *r = records_at(&p->pending, i);
        f = hash_fold(hash_fold(f, r->last), r->term);
    }
    return f;
}

static uint64_t fold_snapshots(uint64_t f, const struct multi *p) {
    f = hash_fold(hash_fold(f, p->snapshot.index), p->snapshot.checksum ^ p->wanted);
    f = hash_fold(hash_fold(f, p->incoming.index), p->incoming.checksum);
    if (p->fetching) {
        const struct multi_requests *q = &p->requests;
        f = hash_fold(hash_fold(f, q->next), (uint64_t)q->step << 2 | (uint64_t)q->moved << 1 | q->repeated);
        f = flow_fold(f, &q->window, &q->doubt);
    }
    return hash_fold(hash_fold(f, p->stream.size), p->restoring);
}

/* The configuration follows from the log. */
static uint64_t fold_changes(uint64_t f, const struct multi *p) {
    const struct waiting_change *w = &p->wish;
    for (int i = 0; i < p->members.count && p->config.index; i++) f = hash_fold(f, p->peers[i].fetched);
    if (p->unpromoted) f = hash_fold(f, 1);
    if (p->yields) f = hash_fold(hash_fold(f, p->successor), p->yields_round);
    if (!w->what) return f;
    return set_fold(hash_fold(hash_fold(hash_fold(hash_fold(f, w->what), w->round), w->target), w->progress), &w->who);
}

uint64_t multi_fingerprint(const void *state) {
    const struct multi *p = state;
    uint64_t f = hash_fold(hash_fold(p->node, p->promised), p->seen);
    f = hash_fold(f, (uint64_t)p->leader | (uint64_t)p->source << 16 | (uint64_t)p->role << 32 |
                         (uint64_t)p->learns << 40 | (uint64_t)p->taking << 41 | (uint64_t)p->asked << 42 |
                         (uint64_t)p->gathering << 43 | (uint64_t)p->snapshotting << 44 | (uint64_t)p->fetching << 45 |
                         (uint64_t)p->confirming << 46 | (uint64_t)p->timed << 47 | (uint64_t)p->contradicted << 48);
    f = hash_fold(hash_fold(hash_fold(f, p->life), p->pass), p->recover_nonce);
    f = hash_fold(hash_fold(f, p->fresh.ballot), p->fresh.index);
    f = hash_fold_all(f, p->random.s, 4);
    if (p->entropy) f = hash_fold(f, p->entropy);
    f = fold_snapshots(fold_log(f, p), p);
    for (int i = 0; i < p->members.count; i++) f = fold_peer(f, p, i);
    f = hash_fold(hash_fold(hash_fold(f, p->best.ballot), p->best.index), p->taken);
    if (p->skimmed.index) f = hash_fold(hash_fold(hash_fold(f, p->skimmed.ballot), p->skimmed.index), p->disputed);
    f = hash_fold(hash_fold(hash_fold(f, p->agreed), p->settled), p->start);
    f = hash_fold(hash_fold(f, p->round), p->round_confirmed);
    f = fold_changes(reads_fold(f, &p->reads), p);
    return hash_fold(f, (uint64_t)p->silence.limit);
}

#define HOLDS(fact) VIEW_HOLDS(e, "multi-paxos", p->node, fact)

static bool leader_invariants(const struct multi *p, struct error *e) {
    HOLDS(p->leader == p->node);
    HOLDS(multi_owner(p, p->promised) == p->slot);
    HOLDS(p->log.last_term == p->promised);
    HOLDS(p->round_confirmed <= p->round);
    HOLDS(!set_has(&p->config.learners, p->slot));
    for (uint16_t i = 0; i < p->members.count; i++) {
        const struct multi_peer *peer = &p->peers[i];
        if (i == p->slot) continue;
        HOLDS(peer->next >= 1 && peer->next <= p->log.last + 1);
        HOLDS(peer->match < peer->next || peer->from < peer->next);
        HOLDS(peer->match <= p->log.last);
        HOLDS(peer->round <= p->round);
    }
    return true;
}

bool multi_invariants(const void *state, struct error *e) {
    const struct multi *p = state;
    /* Enabled bugs break these invariants too, and the checkers must find those bugs from outside. */
    if (p->bugs || p->role == QRT_ROLE_NONE) return true;
    HOLDS(p->commit <= p->log.last);
    HOLDS(p->applied <= p->commit);
    HOLDS(p->durable <= p->log.last);
    HOLDS(p->log.base <= p->applied);
    HOLDS(p->log.last_term <= p->promised);
    HOLDS(p->agreed <= p->log.last);
    HOLDS(!p->restoring || (p->log.last < p->restoring && !p->snapshotting && !multi_leads(p)));
    HOLDS((p->role == QRT_ROLE_RECOVERING) == p->learns);
    HOLDS(multi_leads(p) || p->leader != p->node);
    HOLDS(multi_leads(p) || p->reads.count == 0);
    HOLDS(!p->taking || p->role == QRT_ROLE_CANDIDATE);
    HOLDS(multi_leads(p) || (!p->yields && !p->wish.what));
    HOLDS(p->config.index <= p->log.last);
    HOLDS(p->configs.at[0].index <= p->log.base);
    HOLDS(!p->contradicted || p->role == QRT_ROLE_FOLLOWER || p->learns);
    HOLDS(!p->unsaved);
    return !multi_leads(p) || leader_invariants(p, e);
}
#undef HOLDS
