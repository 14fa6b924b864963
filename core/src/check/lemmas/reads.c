/* What a linearizable read relies on (Ongaro 2014, 6.4), and what a lease does (Davis, Demirbas and Deng 2025).
 *
 *  1. The machine has applied all that any node had committed when the read came, whichever keys that concerns.
 *  2. A leader was still the leader after the read came: a quorum has answered, in its term, what it sent since. A
 *     follower has asked such a leader since. A chain relies on its master instead.
 *  3. Or the leader has a lease: it created an entry less than one lease ago, and has committed it.
 *  4. A new leader commits nothing until one lease after it last got an entry of its predecessor, which may have been
 *     created just then. Only a predecessor that has stepped down can release it earlier. */
#include <inttypes.h>

#include "check/lemmas/parts.h"

/* The highest index that was committed before that time, if it is above `least`. */
static uint64_t committed_before(const struct group *g, int64_t time, uint64_t least) {
    for (uint64_t i = g->commit_count; i > 0 && g->commit_count - i < COMMITS_KEPT; i--) {
        const struct commit *c = &g->commits[(i - 1) % COMMITS_KEPT];
        if (c->index <= least) break;
        if (c->time < time) return c->index;
    }
    return 0;
}

static bool has_led_since(const struct step *s, uint16_t node, int64_t time) {
    const struct member *m = s->group->members[node];
    if (m->confirmed >= time) return true;
    return m->role == QRT_ROLE_LEADER && step_quorum(s, m, false, messages_echoes(s, node, time));
}

static bool is_confirmed(const struct step *s, int64_t came) {
    uint16_t self = s->event->node;
    if (s->member->role == QRT_ROLE_LEADER) return has_led_since(s, self, came);
    EACH_NODE(node, messages_echoes(s, self, came) & ~node_bit(self))
    if (has_led_since(s, (uint16_t)node, came)) return true;
    return false;
}

void reads_answered(const struct step *s) {
    const qrt_event *e = s->event;
    const struct member *m = s->member;
    int64_t came = (int64_t)e->link, lease = s->lemmas->config.lease_ns;
    uint64_t missed = committed_before(s->group, came, e->index);
    RELIES(s, LEMMA_READ, !missed,
           "answered a read at index %" PRIu64 ", but index %" PRIu64 " was committed before the read came", e->index,
           missed);
    if (s->lemmas->family == LEMMAS_CHAIN || is_confirmed(s, came)) return;
    bool leased = m->role == QRT_ROLE_LEADER && m->leased != NEVER && came - m->leased < lease;
    RELIES(s, lease ? LEMMA_LEASE : LEMMA_READ, leased,
           "answered a read in " TERM_WORD " %" PRIu64 ", but no quorum has confirmed the " LEADER_WORD
           " since the read came%s",
           m->term, lease ? ", and it has no lease" : "");
}

/* A read that is confirmed may wait for the machine, or be on its way to a follower. */
void reads_keep_confirmed(const struct step *s) {
    struct member *m = s->member;
    if (m->role != QRT_ROLE_LEADER || s->lemmas->family == LEMMAS_CHAIN) return;
    EACH_NODE(node, s->group->nodes) {
        int64_t time = node == s->event->node ? s->event->time : m->echoed[node];
        if (has_led_since(s, s->event->node, time) && time > m->confirmed) m->confirmed = time;
    }
}

void reads_appended(const struct step *s, bool own) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    if (own) {
        m->created[e->index % COMMITS_KEPT] = e->time;
    } else {
        m->got_term = e->term;
        m->got = e->time;
    }
}

void reads_committed(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    const struct reign *before = &s->group->before;
    int64_t lease = s->lemmas->config.lease_ns;
    bool succeeds = s->group->reign.term == m->term && before->node && before->node != e->node;
    if (lease && m->commit < m->first && succeeds && !before->resigned && m->got_term == before->term)
        RELIES(s, LEMMA_LEASE, e->time - m->got >= lease,
               "committed index %" PRIu64 " only %.6f s after it got an entry of n%u, whose lease may last %.6f s",
               e->index, (double)(e->time - m->got) / 1e9, before->node, (double)lease / 1e9);
    m->leased = m->created[e->index % COMMITS_KEPT];
}
