/* Paxos: the learner. The node that finds a quorum of acceptances tells all others. A node that misses this message
 * asks for the decision: at once when a peer mentions a later instance, and periodically from a random peer.
 *
 * A decision's record is written after the answers, which need not wait for it. A chosen value stays chosen, and a node
 * that forgets it is told again. */
#include "protocol/paxos/paxos.h"

#define BATCH_DECISIONS 32u /* the most in one answer to a request */
#define BATCH_BYTES (256u * 1024u)

void paxos_tell(struct paxos *p, uint16_t to, uint64_t instance, bool more) {
    uint64_t ballot = instances_at(&p->base.instances, instance)->decided;
    struct message m = {.kind = WIRE_PAXOS_LEARN,
                        .as.paxos_learn = {.instance = instance,
                                           .ballot = ballot,
                                           .known = p->base.instances.known,
                                           .more = more,
                                           .value = instances_value(&p->base.instances, instance)}};
    outbox_send(p->base.out, to, &m, 0, ballot, instance);
}

void paxos_decide(struct paxos *p, uint64_t instance, uint64_t ballot, struct bytes value, bool announce) {
    if (!decisions_decide(&p->base, instance, ballot, value)) return;
    for (uint16_t i = 0; announce && i < p->base.members.count; i++)
        if (i != p->base.slot) paxos_tell(p, p->base.members.ids[i], instance, false);
    if (p->proposer.phase && p->proposer.instance == instance)
        paxos_end_ballot(p, ballot, instances_value(&p->base.instances, instance));
    decisions_save(&p->base, instance, sizeof ballot);
}

static void ask(struct paxos *p, uint16_t whom) {
    struct message m = {.kind = WIRE_PAXOS_ASK, .as.paxos_ask = {.instance = p->base.instances.known + 1}};
    p->base.asking = true;
    outbox_send(p->base.out, whom, &m, 0, 0, p->base.instances.known + 1);
}

void paxos_hear(struct paxos *p, uint16_t from, uint64_t known) {
    if (known > p->heard) p->heard = known;
    if (known > p->base.instances.known && !p->base.asking) ask(p, from);
}

void paxos_on_learn(struct paxos *p, const struct message *m) {
    const struct wire_paxos_learn *l = &m->as.paxos_learn;
    bool corrupt = !instances_fits(l->instance) || !paxos_ballot_fits(p, l->ballot) || l->known > INSTANCES_MAX ||
                   l->more > 1 || l->value.size > DECISION_VALUE_MAX;
    if (outbox_rejects(p->base.out, m, QRT_DROP_CORRUPT, corrupt)) return;
    paxos_decide(p, l->instance, l->ballot, l->value, false);
    if (!l->more) p->base.asking = false;
    if (!l->more) paxos_hear(p, m->from, l->known);
}

/* Answers with a bounded batch; nothing when there is nothing to tell. */
void paxos_on_ask(struct paxos *p, const struct message *m) {
    uint64_t first = m->as.paxos_ask.instance;
    if (outbox_rejects(p->base.out, m, QRT_DROP_CORRUPT, !instances_fits(first))) return;
    uint64_t last = first, bytes = 0;
    while (last <= p->base.instances.known && last - first < BATCH_DECISIONS && bytes < BATCH_BYTES)
        bytes += instances_at(&p->base.instances, last++)->size;
    for (uint64_t i = first; i < last; i++) paxos_tell(p, m->from, i, i + 1 < last);
    paxos_hear(p, m->from, first - 1);
}

void paxos_on_learn_timer(struct paxos *p) {
    ask(p, decisions_another(&p->base));
    p->base.asking = false; /* the peer may not answer, so do not block the next request */
    decisions_learn_later(&p->base, PAXOS_TIMER_LEARN, p->options.learn_interval);
}
