/* What each node has heard from the others. A message echoes the latest message of its receiver that its sender had got. So
 * an echo proves that the other node was alive, and in that term, after a certain time:
 *
 *   A  --- sent at t --->  B                     B.heard[A] = t
 *   A  <-- in A's term --  B    any time later   A.echoed[B] = t
 *
 * This is what rounds and nonces are for, but it relies on neither. */
#include "check/lemmas/parts.h"

static struct sent *sent_of(struct lemmas *l, uint16_t from, uint64_t id) {
    if (!l->sent[from]) l->sent[from] = mem_zero(SENDS_KEPT, sizeof(struct sent));
    return &l->sent[from][id % SENDS_KEPT];
}

void messages_send(const struct step *s) {
    const qrt_event *e = s->event;
    const struct member *m = s->member;
    if (!is_node(e->peer)) return;
    uint64_t term = m->role == QRT_ROLE_RECOVERING ? 0 : e->term;
    *sent_of(s->lemmas, e->node, e->link) = (struct sent){e->link, term, e->time, m->heard[e->peer]};
}

void messages_receive(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    if (!is_node(e->peer)) return;
    struct sent sent = *sent_of(s->lemmas, e->peer, e->link);
    if (sent.id != e->link) sent = (struct sent){e->link, m->term, e->time, e->time};
    if (sent.time > m->heard[e->peer]) m->heard[e->peer] = sent.time;
    if (sent.term && sent.term == m->term && sent.echo > m->echoed[e->peer]) m->echoed[e->peer] = sent.echo;
}

uint64_t messages_echoes(const struct step *s, uint16_t node, int64_t since) {
    const struct member *m = s->group->members[node];
    uint64_t nodes = node_bit(node);
    EACH_NODE(other, s->group->nodes) nodes |= (uint64_t)(m->echoed[other] >= since) << (other - 1);
    return nodes;
}
