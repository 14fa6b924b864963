/* Paxos in the search for liveness violations (protocol/untimed.h): whether a node waits, and its ballots relative to
 * the lowest round. The search has one instance. */
#include "protocol/paxos/paxos.h"
#include "protocol/untimed.h"

bool paxos_waits(const void *state) {
    return ((const struct paxos *)state)->proposer.phase;
}

/* 0 means no ballot, and has no round. */
static void normal_ballot(struct normal *n, uint64_t ballot) {
    normal_number(n, (uint16_t)ballot);
    if (ballot) normal_round(n, paxos_round(ballot));
}

/* The ballot of a decision is only passed on, and affects nothing else. */
void paxos_normal(const void *state, struct normal *n) {
    const struct paxos *p = state;
    const struct paxos_proposer *a = &p->proposer;
    const struct decree *d = instances_at(&p->base.instances, 1);
    uint64_t round = paxos_round(d->promised);
    normal_number(n, (uint64_t)(d->decided != 0) | (uint64_t)p->base.asking << 1 | (uint64_t)a->preempted << 2 |
                         (uint64_t)a->phase << 8);
    normal_value(n, d->decided || d->accepted ? instances_value(&p->base.instances, 1) : (struct bytes){0});
    if (d->decided || p->roles == PAXOS_LEARNER) return;
    normal_round(n,
                 a->round_seen > round ? a->round_seen : round); /* its next ballot follows this round, also round 0 */
    normal_ballot(n, d->promised);
    normal_ballot(n, d->accepted);
    if (!a->phase) return;
    normal_ballot(n, a->ballot);
    normal_ballot(n, a->adopted);
    normal_number(n, a->answered.words[0]);
    normal_value(n, bytes_of(a->mine.data, a->mine.size));
    normal_value(n, bytes_of(a->value.data, a->value.size));
}

void paxos_normal_message(const struct message *m, struct normal *n) {
    switch (m->kind) {
    case WIRE_PAXOS_PREPARE: normal_ballot(n, m->as.paxos_prepare.ballot); break;
    case WIRE_PAXOS_PROMISE:
        normal_ballot(n, m->as.paxos_promise.ballot);
        normal_ballot(n, m->as.paxos_promise.accepted);
        normal_value(n, m->as.paxos_promise.value);
        break;
    case WIRE_PAXOS_ACCEPT:
        normal_ballot(n, m->as.paxos_accept.ballot);
        normal_value(n, m->as.paxos_accept.value);
        break;
    case WIRE_PAXOS_ACCEPTED: normal_ballot(n, m->as.paxos_accepted.ballot); break;
    case WIRE_PAXOS_REFUSE:
        normal_ballot(n, m->as.paxos_refuse.ballot);
        normal_ballot(n, m->as.paxos_refuse.promised);
        break;
    case WIRE_PAXOS_LEARN:
        normal_number(n, m->as.paxos_learn.known << 1 | m->as.paxos_learn.more);
        normal_value(n, m->as.paxos_learn.value);
        break;
    case WIRE_PAXOS_ASK: normal_number(n, m->as.paxos_ask.instance); break;
    default: break;
    }
}
