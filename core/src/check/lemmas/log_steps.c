/* What the steps of a replicated log rely on. A term is also a ballot or an epoch, and a vote is also a promise.
 *
 *  election   A quorum has voted in this term. Each vote was still on its voter's disk after the candidacy began. With
 *             quorums, the new leader's log reaches what these voters had acknowledged (Ongaro 2014, 3.6.1; P2c).
 *  ack        The node has not voted in a later term (P1a).
 *  commit     The entry is of the leader's own term (3.6.2). Those who must have it have acknowledged it in this term:
 *             a quorum, or the whole view (Lin and others 2008, 3.1). In a chain, every server in sync has stored it
 *             (van Renesse and Schneider 2004, update propagation).
 *  learn      A leader has committed that index.
 *  truncate   The node has not acknowledged the entry in its present term. In a chain, it is not in sync.
 *  change     The leader has committed an entry of its own, and the previous change. Each majority of the new voters
 *             meets each of the old ones (4.1, 4.3). A view has a quorum's grant, and its members have all commits.
 *  recovery   The node has an entry that was committed after its recovery began. In a chain, it has all commits.
 *
 * Votes and acknowledgements wait for the disk, so their events may come after the node has moved on. */
#include <inttypes.h>
#include <string.h>

#include "check/lemmas/parts.h"

#define TERM_NUMBER TERM_WORD " %" PRIu64

static bool is_family(const struct step *s, enum lemmas_family family) {
    return s->lemmas->family == family;
}

static bool is_behind(struct log_end a, struct log_end b) {
    return a.term != b.term ? a.term < b.term : a.index < b.index;
}

static bool stands_in(const struct member *m, uint64_t term) {
    return m && m->term == term && (m->role == QRT_ROLE_CANDIDATE || m->role == QRT_ROLE_LEADER);
}

static bool is_in_sync(const struct member *m) {
    return m->role == QRT_ROLE_FOLLOWER || m->role == QRT_ROLE_LEADER;
}

static uint64_t durable_end(const struct member *m) {
    return m->stored == m->written || m->written - m->stored >= WRITES_KEPT ? m->last
                                                                            : m->lasts[m->stored % WRITES_KEPT];
}

/* The leader, and the nodes that have told it in its term that they hold that index. */
static uint64_t holders_of(const struct step *s, uint64_t index) {
    const struct member *m = s->member;
    uint64_t nodes = durable_end(m) >= index ? node_bit(s->event->node) : 0;
    EACH_NODE(node, s->group->nodes) nodes |= (uint64_t)(m->acks[node] >= index) << (node - 1);
    return nodes;
}

/* ---- elections ---- */

static void count_vote(struct member *candidate, uint16_t node, const struct member *voter) {
    if (candidate->votes & node_bit(node)) return;
    candidate->votes |= node_bit(node);
    candidate->bounds[node] = voter->bound.term < candidate->term ? voter->bound : (struct log_end){0};
}

static void on_vote(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member, *candidate = step_peer(s, e->peer);
    m->vote_term = e->term;
    m->vote_for = e->peer;
    if (stands_in(candidate, e->term)) count_vote(candidate, e->node, m);
}

static void begin_candidacy(const struct step *s) {
    struct member *m = s->member;
    m->began = s->event->time;
    m->votes = m->first = m->view = 0;
    m->leased = NEVER;
    memset(m->acks, 0, sizeof m->acks);
    EACH_NODE(node, s->group->nodes) {
        const struct member *voter = s->group->members[node];
        if (voter->vote_term == m->term && voter->vote_for == s->event->node) count_vote(m, (uint16_t)node, voter);
    }
}

static void check_election(const struct step *s) {
    const qrt_event *e = s->event;
    const struct member *m = s->member;
    const struct entry_term *last = &s->group->entries[e->value % ENTRIES_KEPT];
    uint64_t satisfied = m->votes;
    RELIES(s, LEMMA_ELECTION, step_quorum(s, m, true, m->votes),
           "became the " LEADER_WORD " of " TERM_NUMBER ", but no quorum remembered a vote for it in that candidacy",
           e->term);
    if (!is_family(s, LEMMAS_QUORUMS) || (e->index && last->hash != e->value)) return;
    EACH_NODE(node, m->votes)
    if (is_behind((struct log_end){e->index ? last->term : 0, e->index}, m->bounds[node]))
        satisfied &= ~node_bit((uint16_t)node);
    RELIES(s, LEMMA_ELECTION, step_quorum(s, m, true, satisfied),
           "became the " LEADER_WORD " of " TERM_NUMBER ", but its log ends before what its voters had acknowledged",
           e->term);
}

static void check_recovery(const struct step *s) {
    const struct member *m = s->member;
    uint64_t committed = s->group->committed;
    if (is_family(s, LEMMAS_CHAIN))
        RELIES(s, LEMMA_RECOVERY, m->last >= committed,
               "joined the chain with a log that ends at index %" PRIu64 ", but index %" PRIu64 " is committed",
               m->last, committed);
    if (is_family(s, LEMMAS_QUORUMS))
        RELIES(s, LEMMA_RECOVERY, m->last > m->recovers_from && committed > m->recovers_from,
               "ended its recovery without an entry that was committed after the recovery began");
}

static void on_role(const struct step *s) {
    const qrt_event *e = s->event;
    struct group *g = s->group;
    struct member *m = s->member;
    uint8_t was = m->role;
    reads_keep_confirmed(s);
    m->role = e->detail;
    if (was == QRT_ROLE_LEADER && g->reign.term == e->term) g->reign.resigned = true;
    if (was == QRT_ROLE_LEADER && g->before.term == e->term) g->before.resigned = true;
    if (was == QRT_ROLE_RECOVERING && is_in_sync(m)) check_recovery(s);
    if (m->role == QRT_ROLE_RECOVERING) m->recovers_from = g->committed;
    if (m->role == QRT_ROLE_CANDIDATE) begin_candidacy(s);
    if (m->role != QRT_ROLE_LEADER || is_family(s, LEMMAS_CHAIN)) return;
    check_election(s);
    struct reign reign = {e->term, e->node, false};
    if (e->term > g->reign.term) {
        g->before = g->reign;
        g->reign = reign;
    } else if (e->term > g->before.term) {
        g->before = reign;
    }
}

/* ---- the log ---- */

static void on_append(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    bool own = stands_in(m, e->term);
    m->last = e->index;
    if (own && !m->first) m->first = e->index;
    s->group->entries[e->value % ENTRIES_KEPT] = (struct entry_term){e->value, e->term};
    reads_appended(s, own);
}

static void on_truncate(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    if (is_family(s, LEMMAS_CHAIN))
        RELIES(s, LEMMA_TRUNCATE, !is_in_sync(m), "truncated its log at index %" PRIu64 " while it was in the chain",
               e->index);
    else
        RELIES(s, LEMMA_TRUNCATE, m->ack.term != m->term || m->ack.index < e->index,
               "truncated index %" PRIu64 ", which it had acknowledged in its present " TERM_NUMBER, e->index, m->term);
    m->last = e->index - 1;
    if (m->bound.index >= e->index) m->bound = (struct log_end){0};
}

static void on_ack(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member, *leader = step_peer(s, e->peer);
    struct log_end end = {e->term, e->index};
    if (is_family(s, LEMMAS_CHAIN)) return;
    RELIES(s, LEMMA_ACK, e->term >= m->vote_term,
           "acknowledged index %" PRIu64 " in " TERM_NUMBER " after it had voted in " TERM_NUMBER, e->index, e->term,
           m->vote_term);
    if (e->term == m->term && is_behind(m->ack, end)) m->ack = end;
    if (!stands_in(leader, e->term)) return;
    if (leader->acks[e->node] < e->index) leader->acks[e->node] = e->index;
    if (e->term == m->term && leader->first && e->index >= leader->first && is_behind(m->bound, end)) m->bound = end;
}

/* ---- commits ---- */

static void check_tail(const struct step *s) {
    uint64_t index = s->event->index, lacking = 0;
    EACH_NODE(node, s->group->nodes) {
        const struct member *m = s->group->members[node];
        if (is_in_sync(m) && node != s->lemmas->config.master && durable_end(m) < index) lacking = node;
    }
    RELIES(s, LEMMA_COMMIT, !lacking, "committed index %" PRIu64 " before n%" PRIu64 " in the chain had stored it",
           index, lacking);
}

static void check_leader(const struct step *s) {
    const qrt_event *e = s->event;
    const struct member *m = s->member;
    uint64_t holders = holders_of(s, e->index);
    bool by_view = is_family(s, LEMMAS_VIEWS);
    RELIES(s, LEMMA_COMMIT, m->role == QRT_ROLE_LEADER && m->first && e->index >= m->first,
           "committed index %" PRIu64 " as the " LEADER_WORD " of " TERM_NUMBER ", but that is not its own entry",
           e->index, m->term);
    RELIES(s, LEMMA_COMMIT, by_view ? m->view && !(m->view & ~holders) : step_quorum(s, m, false, holders),
           "committed index %" PRIu64 " before %s had acknowledged it in " TERM_NUMBER, e->index,
           by_view ? "its whole view" : "a quorum", m->term);
    reads_committed(s);
}

static void check_learnt(const struct step *s) {
    RELIES(s, LEMMA_LEARN, s->event->index <= s->group->decided,
           "took index %" PRIu64 " for committed, but no " LEADER_WORD " has committed more than index %" PRIu64,
           s->event->index, s->group->decided);
}

/* detail 2: a primary has answered early, and promises nothing. */
static void on_commit(const struct step *s) {
    const qrt_event *e = s->event;
    struct group *g = s->group;
    if (e->detail == 0) check_learnt(s);
    if (e->detail == 1) check_leader(s);
    if (e->detail == 3) check_tail(s);
    s->member->commit = e->index;
    if (g->decided < e->index) g->decided = e->index;
    if (!e->detail || e->detail == 2 || e->index <= g->committed) return;
    g->committed = e->index;
    g->commits[g->commit_count++ % COMMITS_KEPT] = (struct commit){e->index, e->time};
}

/* The events do not show whether the log stays. */
static void on_restore(const struct step *s) {
    struct member *m = s->member;
    if (is_family(s, LEMMAS_QUORUMS)) check_learnt(s);
    if (m->last < s->event->index) m->last = s->event->index;
    m->bound = (struct log_end){0};
}

/* ---- changes of members, and of views ---- */

/* The first voters are not known. A joint configuration begins with the old voters, and ends with its new ones. */
static bool majorities_meet(const uint64_t old[2], uint64_t voters, uint64_t joint) {
    if (!old[0]) return true;
    if (old[1]) return voters == old[0] && !joint;
    return joint ? joint == old[0] : __builtin_popcountll(voters ^ old[0]) <= 1;
}

static void on_members(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    if (m->role == QRT_ROLE_LEADER) {
        RELIES(s, LEMMA_CHANGE, m->commit >= m->first && m->commit >= m->change,
               "changed the members at index %" PRIu64
               " before it had committed an entry of its own, and the previous change",
               e->index);
        RELIES(s, LEMMA_CHANGE, majorities_meet(m->voters, e->link, e->value),
               "changed the voters at index %" PRIu64 " so that an old and a new majority may not overlap", e->index);
    }
    reads_keep_confirmed(s);
    m->change = e->index;
    m->voters[0] = e->link;
    m->voters[1] = e->value;
}

static void on_view(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    uint64_t needed = m->commit > m->first ? m->commit : m->first;
    RELIES(s, LEMMA_CHANGE, step_quorum(s, m, false, messages_echoes(s, e->node, m->began)),
           "used a new view in " TERM_NUMBER ", but no quorum has answered it since the last one", e->term);
    RELIES(s, LEMMA_CHANGE, !(e->link & ~holders_of(s, needed)),
           "used a view in " TERM_NUMBER " with a member that has not acknowledged index %" PRIu64, e->term, needed);
    m->view = e->link;
    m->began = e->time;
}

/* ---- crashes and disks ---- */

static void on_start(const struct step *s) {
    const qrt_event *e = s->event;
    struct member *m = s->member;
    m->role = QRT_ROLE_NONE;
    m->term = e->term;
    m->last = m->lasts[0] = e->index;
    m->commit = e->link;
    m->voters[0] = m->voters[1] = m->change = m->written = m->stored = m->got_term = 0;
    if (e->detail == QRT_START_RECOVERED) return;
    m->vote_term = m->vote_for = 0;
    m->bound = m->ack = (struct log_end){0};
}

static void on_persist(const struct step *s) {
    struct member *m = s->member;
    m->written = s->event->link;
    m->lasts[m->written % WRITES_KEPT] = m->last;
}

static void on_crash(const struct step *s) {
    reads_keep_confirmed(s);
    s->member->role = QRT_ROLE_NONE;
}

void log_step(const struct step *s) {
    const qrt_event *e = s->event;
    switch (e->kind) {
    case QRT_KIND_APPEND: on_append(s); break;
    case QRT_KIND_ACK: on_ack(s); break;
    case QRT_KIND_COMMIT: on_commit(s); break;
    case QRT_KIND_PERSIST: on_persist(s); break;
    case QRT_KIND_STORED: s->member->stored = e->link; break;
    case QRT_KIND_TERM: s->member->term = e->term; break;
    case QRT_KIND_ROLE: on_role(s); break;
    case QRT_KIND_VOTE: on_vote(s); break;
    case QRT_KIND_TRUNCATE: on_truncate(s); break;
    case QRT_KIND_RESTORE: on_restore(s); break;
    case QRT_KIND_MEMBERS: on_members(s); break;
    case QRT_KIND_START: on_start(s); break;
    case QRT_KIND_CRASH: on_crash(s); break;
    case QRT_KIND_STATE:
        if (e->detail == QRT_VIEW_GRANTED) on_view(s);
        break;
    default: break;
    }
}
