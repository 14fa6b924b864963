/* What the two phases of a ballot rely on (Lamport 2001, 2.2). consensus.c checks the quorum of each decision.
 *
 *  P1a  An acceptor accepts a ballot only if it has promised no higher one.
 *  P2c  A proposer asks to accept a value only after a quorum's promises have reached it. The value is that of the
 *       highest earlier ballot that any of them has accepted. */
#include <inttypes.h>

#include "check/lemmas/parts.h"

#define ROUND(ballot) (ballot) >> 16, (unsigned)((ballot) & 0xffff)
#define ROUND_FORMAT "round %" PRIu64 " of n%u"

static struct acceptor *acceptor_of(const struct step *s) {
    struct acceptor *a = &s->member->acceptors[s->event->index % INSTANCES_KEPT];
    if (a->instance != s->event->index) *a = (struct acceptor){.instance = s->event->index};
    return a;
}

static bool proposes(const struct member *m, const qrt_event *e) {
    return m && m->term == e->term && m->instance == e->index;
}

static void begin_ballot(const struct step *s) {
    struct member *m = s->member;
    if (proposes(m, s->event)) return;
    m->term = s->event->term;
    m->instance = s->event->index;
    m->began = s->event->time;
    m->votes = 0;
}

static void on_promise(const struct step *s) {
    const qrt_event *e = s->event;
    struct acceptor *a = acceptor_of(s);
    struct member *proposer = step_peer(s, e->peer);
    if (a->promised < e->term) a->promised = e->term;
    if (e->peer == e->node) begin_ballot(s);
    if (!proposes(proposer, e) || proposer->votes & node_bit(e->node)) return;
    bool hides = a->accepted > e->link && a->accepted < e->term;
    proposer->promises[e->node] = (struct promise){e->link, e->value, hides ? a->accepted : e->link};
    proposer->votes |= node_bit(e->node);
}

static void on_accept(const struct step *s) {
    const qrt_event *e = s->event;
    const struct member *m = s->member;
    uint64_t promised = proposes(m, e) ? m->votes & messages_echoes(s, e->node, m->began) : 0, agreeing = 0;
    bool reported = !e->link;
    EACH_NODE(node, promised) {
        const struct promise *p = &m->promises[node];
        agreeing |= (uint64_t)(p->accepted <= e->link) << (node - 1);
        reported |= p->told == e->link && p->value == e->value;
    }
    RELIES(s, LEMMA_ELECTION, step_quorum(s, m, true, promised),
           "proposed a value in " ROUND_FORMAT " of instance %" PRIu64 " before it had the promises of a quorum",
           ROUND(e->term), e->index);
    RELIES(s, LEMMA_PROPOSE, reported && step_quorum(s, m, true, agreeing),
           "proposed a value in " ROUND_FORMAT " of instance %" PRIu64
           " that is not the latest value that its quorum had accepted",
           ROUND(e->term), e->index);
}

static void on_accepted(const struct step *s) {
    const qrt_event *e = s->event;
    struct acceptor *a = acceptor_of(s);
    RELIES(s, LEMMA_ACK, e->term >= a->promised,
           "accepted " ROUND_FORMAT " of instance %" PRIu64 " after it had promised or accepted " ROUND_FORMAT,
           ROUND(e->term), e->index, ROUND(a->promised));
    a->promised = a->accepted = e->term;
}

void ballot_step(const struct step *s) {
    switch (s->event->detail) {
    case QRT_BALLOT_PREPARE: begin_ballot(s); break;
    case QRT_BALLOT_PROMISE: on_promise(s); break;
    case QRT_BALLOT_ACCEPT: on_accept(s); break;
    case QRT_BALLOT_ACCEPTED: on_accepted(s); break;
    default: break;
    }
}
