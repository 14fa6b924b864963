/* Paxos: the acceptor (Lamport 2001, section 2.2: P1a, phases 1b and 2b).
 *
 * A promise for ballot b: no ballot below b is accepted here any more. An acceptance: this is the value of ballot b.
 * Both are in the record before the answer leaves; the driver holds the answer until then. */
#include "protocol/paxos/paxos.h"

static void refuse(struct paxos *p, uint16_t to, uint64_t instance, uint64_t ballot, uint64_t promised) {
    struct message m = {.kind = WIRE_PAXOS_REFUSE,
                        .as.paxos_refuse = {.instance = instance, .ballot = ballot, .promised = promised}};
    paxos_note(p, QRT_BALLOT_REFUSE, to, instance, ballot, promised, (struct bytes){0});
    outbox_send(p->base.out, to, &m, 0, ballot, instance);
}

/* Raises the promise. Returns whether anything changed. */
static bool promise(struct paxos *p, uint64_t instance, uint64_t ballot) {
    struct decree *i = instances_edit(&p->base.instances, instance);
    if (ballot <= i->promised) return false;
    i->promised = ballot;
    if (i->accepted && paxos_errs(p, PAXOS_ONE_BALLOT_VARIABLE)) i->accepted = ballot;
    return true;
}

/* Records the acceptance. Returns whether anything changed. */
static bool accept_(struct paxos *p, uint64_t instance, uint64_t ballot, struct bytes value) {
    struct decree *i = instances_edit(&p->base.instances, instance);
    bool repeated = i->accepted == ballot && i->promised == ballot;
    if (repeated) return false;
    if (i->promised != ballot && !paxos_errs(p, PAXOS_ACCEPT_WITHOUT_PROMISE)) i->promised = ballot;
    i->accepted = ballot;
    instances_put(&p->base.instances, instance, value);
    return true;
}

/* Whether the acceptor should handle the request. A request for a decided instance gets the decision instead, and a
 * ballot below the promise gets a refusal. */
static bool should_answer(struct paxos *p, const struct message *m, uint64_t instance, uint64_t ballot) {
    const struct decree *i = instances_at(&p->base.instances, instance);
    if (i->decided) {
        outbox_why(p->base.out, "knows the decision");
        paxos_tell(p, m->from, instance, false);
        return false;
    }
    bool late = ballot < i->promised;
    if (late) outbox_why(p->base.out, "has promised a higher ballot");
    if (p->base.recovering) outbox_why(p->base.out, "has a wiped disk, and votes no more");
    if (paxos_accepts(p) && late) refuse(p, m->from, instance, ballot, i->promised);
    return paxos_accepts(p) && !late;
}

/* Phase 1b. A repeated question gets the same answer. */
void paxos_on_prepare(struct paxos *p, const struct message *m) {
    const struct wire_paxos_prepare *q = &m->as.paxos_prepare;
    bool corrupt = !instances_fits(q->instance) || !paxos_ballot_fits(p, q->ballot);
    if (outbox_rejects(p->base.out, m, QRT_DROP_CORRUPT, corrupt)) return;
    if (!should_answer(p, m, q->instance, q->ballot)) return;
    uint64_t accepted = instances_at(&p->base.instances, q->instance)->accepted;
    if (accepted >= q->ballot) accepted = 0;
    if (promise(p, q->instance, q->ballot)) paxos_save(p, q->instance);
    struct bytes value = accepted ? instances_value(&p->base.instances, q->instance) : (struct bytes){0};
    struct message a = {
        .kind = WIRE_PAXOS_PROMISE,
        .as.paxos_promise = {.instance = q->instance, .ballot = q->ballot, .accepted = accepted, .value = value}};
    paxos_note(p, QRT_BALLOT_PROMISE, m->from, q->instance, q->ballot, accepted, value);
    outbox_send(p->base.out, m->from, &a, 0, q->ballot, q->instance);
    paxos_hear(p, m->from, q->instance - 1);
}

/* Phase 2b. */
void paxos_on_accept(struct paxos *p, const struct message *m) {
    const struct wire_paxos_accept *q = &m->as.paxos_accept;
    bool corrupt =
        !instances_fits(q->instance) || !paxos_ballot_fits(p, q->ballot) || q->value.size > DECISION_VALUE_MAX;
    if (outbox_rejects(p->base.out, m, QRT_DROP_CORRUPT, corrupt)) return;
    if (!should_answer(p, m, q->instance, q->ballot)) return;
    paxos_adopt_own(p, q->instance); /* invariant 6 */
    if (accept_(p, q->instance, q->ballot, q->value)) paxos_save(p, q->instance);
    struct message a = {.kind = WIRE_PAXOS_ACCEPTED,
                        .as.paxos_accepted = {.instance = q->instance, .ballot = q->ballot}};
    paxos_note(p, QRT_BALLOT_ACCEPTED, m->from, q->instance, q->ballot, 0, q->value);
    outbox_send(p->base.out, m->from, &a, 0, q->ballot, q->instance);
    paxos_hear(p, m->from, q->instance - 1);
}

uint64_t paxos_promise_own(struct paxos *p, uint64_t instance, uint64_t ballot) {
    uint64_t accepted = instances_at(&p->base.instances, instance)->accepted;
    promise(p, instance, ballot);
    uint64_t record = paxos_save(p, instance);
    if (paxos_accepts(p))
        paxos_note(p, QRT_BALLOT_PROMISE, p->base.node, instance, ballot, accepted,
                   accepted ? instances_value(&p->base.instances, instance) : (struct bytes){0});
    return record;
}

uint64_t paxos_accept_own(struct paxos *p, uint64_t instance, uint64_t ballot, struct bytes value) {
    if (ballot < instances_at(&p->base.instances, instance)->promised) return 0;
    accept_(p, instance, ballot, value);
    uint64_t record = paxos_save(p, instance);
    paxos_note(p, QRT_BALLOT_ACCEPTED, p->base.node, instance, ballot, 0, value);
    return record;
}
