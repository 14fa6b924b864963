/* A node by hand asks its peers before it takes part. These are the rules, as a function of its folder and their
 * answers.
 *
 * A member makes promises: it votes, and it acknowledges entries. It must keep them after every restart, and its folder
 * is its only memory. But operators format a new folder for a dead disk, restore last week's copy, or start a copy on
 * another host. A node cannot detect this from its folder. Its peers can, because they received the promises.
 *
 *  1. Founding. Formatting draws a random number. A member that has heard every member's number from its owner, and
 *     that no member has taken part yet, stores these numbers as the founders ("confirms") and announces that. It never
 *     stores another list. The cluster begins when all members have confirmed the same list.
 *  2. Incarnations. Each start takes a number higher than any that a member has heard of, stores it, and announces it
 *     to the reachable peers. Only then does the node take part.
 *  3. Asking. Once the cluster has begun, a starting member asks all others. It waits until an election quorum, itself
 *     included, has answered, and briefly for every other peer that may still answer. Silence is never an answer,
 *     however long it lasts. The member is stale (JOIN_STALE) if a peer has heard of a later incarnation than the
 *     folder has, if a peer was promised more than the folder holds (memory.h), or if the folder's number is not among
 *     the founders.
 *  4. A stale node starts as if its disk were damaged: its protocol makes it catch up before it counts.
 *
 * Why no acknowledged write is lost:
 *  - A founder has forgotten nothing. No member takes part before all have confirmed one list, and no member confirms
 *    a second list. So when the cluster began, M's folder was the one with M's number. An earlier cluster of these
 *    members would have had its own list, confirmed by all. A new list can arise only if every folder was discarded.
 *  - A folder that was formatted later has a different number, as every remaining folder can testify. So the node is
 *    stale, whichever peers answer.
 *  - An old copy of a folder lacks what M did later. Suppose that M, in incarnation s, promised P something that the
 *    copy lacks. If the copy is older than s, P has heard of s. If not, P was promised more than the copy holds. So M
 *    is found stale if P answers. A promise cannot be detected if all peers that know it are down or stalled, and the
 *    others form an election quorum with M. That is why an empty folder is safer than an old one.
 *
 * Why no node waits forever: a node that is asking also answers at once, from its folder, and a silent peer is asked
 * until it answers. So an election quorum is enough, in whatever order the nodes start or resume: after a power failure
 * of all nodes, with one disk lost permanently, or in a cluster of one. A stalled peer counts like one that is down: if
 * the quorum needs it, no leader could be elected without it either. An intact folder is never stale, because a node
 * makes everything durable before it tells others. Folders of version 0.1.0 have no numbers: they count as having taken
 * part with incarnation 0, and no peer has heard of a later one. Only a new cluster waits for all its members, once: an
 * absent member's folder might hold the only evidence of an earlier cluster.
 *
 * Changes of members (deploy/live/members.h). Only a cluster that has begun can add or remove a node.
 *  - Rule 1 rests on the founders holding all the evidence. After a change they do not: an added member may hold all
 *    data while every founder's folder is new. So a node that knows of a change, from its file, its roster or a peer,
 *    never founds. It asks the members that it knows, founders or not, until one has data. A founder whose file knows
 *    no change cannot tell its cluster from a new one, and founds it again if all founders were formatted. The added
 *    members then stop it (deploy/live/vouchers.h). Writes that it has acknowledged until then are only in its folder.
 *  - Rule 2 concerns every member, in any place. What was heard of a place is forgotten when another node takes it. A
 *    node without data may take a lower incarnation than a peer knows that was down. That peer rejects it, so the node
 *    starts again, and asks that peer too.
 *  - Rule 3 needs a majority of the voters of the latest roster that the node or a peer knows. An answer brings its
 *    roster before it is counted. A quorum of an outdated roster may lack the witnesses of a later promise, as may a
 *    quorum of founders; an empty folder is stale without a witness. A removed node is not asked, and its answer is no
 *    evidence. A node that only the file lists is asked for its roster, so a member finds the successors of its peers.
 *  - Rule 4. An added member is not a founder, so its empty folder is always stale, even at its first start. No peer
 *    needs to know whether it has promised anything. It takes the founders' numbers from a peer, so a formatted founder
 *    is found stale even if only added members answer. */
#include "deploy/join_rules.h"

#include <stdio.h>

#include "base/memory.h"

static struct join_verdict verdict(enum join_step step, enum join_why why, uint16_t who) {
    return (struct join_verdict){step, why, who};
}

static bool in_set(const uint64_t *set, uint16_t node) {
    return set[(node - 1) / 64] >> (node - 1) % 64 & 1;
}

static uint16_t founders(const struct join_facts *j) {
    return (uint16_t)(j->members - j->added);
}

static bool joins(const struct join_facts *j) {
    return j->joins || j->self > founders(j);
}

/* Whether the members have changed, which proves that the cluster has begun. */
static bool has_changed(const struct join_facts *j) {
    bool changed = j->changed || j->added || joins(j);
    for (size_t i = 0; i < QUORUM_WORDS; i++) changed = changed || j->gone[i] || j->voters[i];
    return changed;
}

static bool heard(const struct join_facts *j, uint16_t peer) {
    return peer != j->self && j->state[peer] == JOIN_HEARD && !in_set(j->gone, peer);
}

/* The first peer in that state, or 0. */
static uint16_t first_in(const struct join_facts *j, enum join_peer state) {
    for (uint16_t i = 1; i <= j->members; i++)
        if (i != j->self && j->state[i] == state && !in_set(j->gone, i)) return i;
    return 0;
}

/* The first member whose number differs from that list; 0 if all match. */
static uint16_t first_other(const struct join_facts *j, const uint64_t *numbers) {
    for (uint16_t i = 1; i <= founders(j); i++)
        if (numbers[i] != (i == j->self ? j->own.number : j->answers[i].standing.number)) return i;
    return 0;
}

/* ---- a cluster that has begun ---- */

bool join_is_quorum(const struct join_facts *j, const uint64_t set[QUORUM_WORDS]) {
    int voters = 0, there_of = 0;
    for (size_t i = 0; i < QUORUM_WORDS; i++) {
        voters += __builtin_popcountll(j->voters[i]);
        there_of += __builtin_popcountll(j->voters[i] & set[i]);
    }
    return voters ? 2 * there_of > voters : quorum_rule_met(j->quorum, QUORUM_READ, set);
}

static bool enough_answered(const struct join_facts *j) {
    uint64_t set[QUORUM_WORDS] = {0};
    for (uint16_t i = 1; i <= j->members; i++) {
        bool there = i == j->self || j->state[i] == JOIN_HEARD;
        set[(i - 1) / 64] |= (uint64_t)there << (i - 1) % 64;
    }
    return join_is_quorum(j, set);
}

static struct join_verdict too_few(const struct join_facts *j) {
    uint16_t other = first_in(j, JOIN_DIFFERS), absent = first_in(j, JOIN_ABSENT);
    if (other) return verdict(JOIN_WAITS, JOIN_DISAGREES, other);
    return verdict(JOIN_WAITS, JOIN_FEW, absent ? absent : first_in(j, JOIN_UNHEARD));
}

/* Looks for a peer that knows that our folder has lost something. */
static struct join_verdict witness(const struct join_facts *j) {
    for (uint16_t i = 1; i <= j->members; i++)
        if (heard(j, i) && j->answers[i].incarnation > j->own.incarnation)
            return verdict(JOIN_STALE, j->own.begun ? JOIN_OLDER : JOIN_STRANGER, i);
    for (uint16_t i = 1; i <= j->members; i++)
        if (heard(j, i) && j->answers[i].misses) return verdict(JOIN_STALE, JOIN_LESS, i);
    return verdict(JOIN_SOUND, JOIN_FINE, 0);
}

/* Judges a folder that has not taken part yet, in a cluster that has begun. */
static struct join_verdict belongs(const struct join_facts *j) {
    uint16_t stranger = 0;
    for (uint16_t i = 1; i <= j->members; i++) {
        const struct standing *s = &j->answers[i].standing;
        if (!heard(j, i) || !s->begun) continue;
        if (s->founded && s->founders[j->self] == j->own.number) return verdict(JOIN_NEW, JOIN_FINE, 0);
        stranger = i;
    }
    return verdict(JOIN_STALE, joins(j) ? JOIN_ADDED : JOIN_STRANGER, stranger);
}

static bool any_peer_began(const struct join_facts *j) {
    bool begun = false;
    for (uint16_t i = 1; i <= j->members; i++) begun = begun || (heard(j, i) && j->answers[i].standing.begun);
    return begun;
}

static struct join_verdict judge_old(const struct join_facts *j, bool patient) {
    uint16_t unheard = first_in(j, JOIN_UNHEARD);
    if (patient && unheard) return verdict(JOIN_WAITS, JOIN_ASKS, unheard);
    if (!enough_answered(j)) return too_few(j);
    bool added = joins(j), empty = j->lost || (has_changed(j) && !j->own.begun);
    if (empty && !any_peer_began(j)) return verdict(JOIN_WAITS, JOIN_NOBODY, 0);
    struct join_verdict v = witness(j);
    if (j->lost) return verdict(JOIN_STALE, added && v.step == JOIN_SOUND ? JOIN_ADDED : JOIN_LOST, 0);
    return v.step == JOIN_SOUND && !j->own.begun ? belongs(j) : v;
}

/* ---- a new cluster ---- */

static struct join_verdict unmet(const struct join_facts *j, uint16_t peer, bool patient) {
    switch ((enum join_peer)j->state[peer]) {
    case JOIN_DIFFERS: return verdict(JOIN_WAITS, JOIN_DISAGREES, peer);
    case JOIN_UNHEARD: return verdict(JOIN_WAITS, patient ? JOIN_ASKS : JOIN_UNMET, peer);
    case JOIN_ABSENT:
    case JOIN_HEARD: break;
    }
    return verdict(JOIN_WAITS, JOIN_UNMET, peer);
}

static struct join_verdict judge_new(const struct join_facts *j, bool patient) {
    uint16_t unconfirmed = 0;
    for (uint16_t i = 1; i <= founders(j); i++)
        if (i != j->self && j->state[i] != JOIN_HEARD) return unmet(j, i, patient);
    for (uint16_t i = 1; i <= founders(j); i++) {
        const struct standing *s = i == j->self ? &j->own : &j->answers[i].standing;
        uint16_t other = s->founded ? first_other(j, s->founders) : 0;
        if (other) return verdict(JOIN_WAITS, JOIN_REFORMATTED, other);
        if (!s->founded) unconfirmed = i;
    }
    if (!j->own.founded) return verdict(JOIN_CONFIRMS, JOIN_FINE, 0);
    return unconfirmed ? verdict(JOIN_WAITS, JOIN_ASKS, unconfirmed) : verdict(JOIN_NEW, JOIN_FINE, 0);
}

/* ---- */

struct join_verdict join_judge(const struct join_facts *j, bool patient) {
    for (uint16_t i = 1; i <= j->members; i++)
        if (heard(j, i) && j->answers[i].doubled) return verdict(JOIN_WAITS, JOIN_DOUBLED, i);
    bool old = has_changed(j) || j->own.begun || j->lost || any_peer_began(j) || witness(j).step == JOIN_STALE;
    return old ? judge_old(j, patient) : judge_new(j, patient);
}

bool join_answer_counts(const struct join_answer *a, bool connected) {
    return connected || !a->doubled;
}

/* After the wait a majority is enough: a peer may have stalled, and one failed connection must not keep a node out. */
enum join_told join_judge_echo(const struct join_echo *echo, bool patient) {
    if (!echo->pending && !echo->ended) return JOIN_TAKES_PART;
    if (echo->pending && patient) return JOIN_TELLS_ON;
    return 2 * (echo->known + 1) > echo->members ? JOIN_TAKES_PART : JOIN_ASKS_AGAIN;
}

void join_founders(const struct join_facts *j, struct standing *own) {
    const struct standing *from = NULL;
    bool all = true;
    if (own->founded) return;
    for (uint16_t i = 1; i <= j->members; i++) {
        if (i != j->self && i <= founders(j) && !heard(j, i)) all = false;
        if (heard(j, i) && j->answers[i].standing.founded && j->answers[i].standing.begun)
            from = &j->answers[i].standing;
    }
    own->founded = from || all;
    if (from) own->life = from->life;
    for (uint16_t i = 1; i <= founders(j) && own->founded; i++)
        own->founders[i] = from ? from->founders[i] : i == j->self ? own->number : j->answers[i].standing.number;
}

uint64_t join_incarnation(const struct join_facts *j, uint16_t random) {
    uint64_t highest = j->own.incarnation;
    for (uint16_t i = 1; i <= j->members; i++)
        if (heard(j, i) && j->answers[i].incarnation > highest) highest = j->answers[i].incarnation;
    return ((highest >> 16) + 1) << 16 | random;
}

uint64_t join_restarts(uint64_t incarnation) {
    return incarnation >> 16 ? (incarnation >> 16) - 1 : 0;
}

void join_text(struct join_verdict v, char *out, size_t size) {
    unsigned who = v.who;
    switch (v.why) {
    case JOIN_FINE: snprintf(out, size, "it takes part"); break;
    case JOIN_ASKS: snprintf(out, size, "it asks n%u what it knows about this node", who); break;
    case JOIN_FEW:
        snprintf(
            out, size,
            "it waits for n%u or another node: it takes part when enough nodes have answered to elect a leader; if "
            "the members have changed, it needs the current cluster file",
            who);
        break;
    case JOIN_UNMET:
        snprintf(out, size,
                 "it waits for n%u, which has not been up yet: a new cluster begins to work when each of its nodes has "
                 "been up",
                 who);
        break;
    case JOIN_DISAGREES:
        snprintf(out, size, "it does not take part, because the cluster file of n%u differs", who);
        break;
    case JOIN_REFORMATTED:
        snprintf(out, size,
                 "it does not take part: n%u was formatted again after the new cluster had begun; if the cluster has "
                 "no data yet, format all nodes again",
                 who);
        break;
    case JOIN_NOBODY:
        snprintf(
            out, size,
            "it has no data, and no node that answers has any: start the other nodes, and give this one the current "
            "cluster file; if all data is lost, restore a backup");
        break;
    case JOIN_DOUBLED:
        snprintf(out, size,
                 "another process runs as this node, with the same key, as n%u knows: stop the wrong one; this one "
                 "starts by itself when the other has ended",
                 who);
        break;
    case JOIN_ADDED: snprintf(out, size, "it joins the cluster"); break;
    case JOIN_LOST: snprintf(out, size, "its data was lost"); break;
    case JOIN_OLDER:
        snprintf(out, size, "its data directory is an old copy: n%u knows a later start than the directory has", who);
        break;
    case JOIN_LESS:
        snprintf(out, size,
                 "its data directory lacks data that this node had acknowledged to n%u: it is an old copy, or its disk "
                 "has lost writes",
                 who);
        break;
    case JOIN_STRANGER:
        snprintf(out, size, "its data directory was formatted again, but the cluster has data, as n%u knows", who);
        break;
    }
}
