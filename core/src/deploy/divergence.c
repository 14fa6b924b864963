/* See divergence.h. */
#include "deploy/divergence.h"

#include "base/check.h"

/* ---- one peer ---- */

enum testimony divergence_testimony(const struct provenance *node, const struct provenance *peer) {
    const struct lineage *own = &node->lineage, *other = &peer->lineage;
    CHECK(lineage_is_sound(own));
    CHECK(lineage_is_sound(other));
    enum likeness likeness = lineage_compare(own, other);
    if (likeness == LINEAGE_DIFFERENT) return TESTIMONY_CONTRADICTS;
    if (node->start && peer->your_start == node->start) return TESTIMONY_VOUCHES;
    uint64_t term = node->last_term > own->term ? node->last_term : own->term;
    if (own->to <= other->to && own->term <= other->term && term == own->term)
        return likeness == LINEAGE_SAME ? TESTIMONY_VOUCHES : TESTIMONY_NONE;
    bool unknown_start = peer->start && node->your_start && node->your_start != peer->start &&
                         join_restarts(node->your_start) >= join_restarts(peer->start);
    if (unknown_start && (peer->runs || (node->moved && !peer->moved))) return TESTIMONY_CONTRADICTS;
    return peer->term && peer->term < term ? TESTIMONY_LACKS_TERM : TESTIMONY_NONE;
}

void divergence_hear(struct peer_answer *p, const struct provenance *node, const struct provenance *peer,
                     uint64_t directory) {
    p->directory = directory;
    p->testimony = peer ? divergence_testimony(node, peer) : TESTIMONY_NONE;
    p->compared = 0;
    if (!peer) return;
    uint64_t conflict = lineage_parts(&node->lineage, &peer->lineage), applied = peer->lineage.to;
    p->entry = conflict ? conflict : applied + (applied < UINT64_MAX);
    uint64_t from = node->lineage.from > peer->lineage.from ? node->lineage.from : peer->lineage.from;
    if (!conflict && node->lineage.count && peer->lineage.count) p->compared = from + 1;
    p->runs = peer->runs;
    p->moved = peer->moved;
}

/* ---- all peers ---- */

static bool may_have_term(const struct peer_answer *p) {
    return p->testimony != TESTIMONY_LACKS_TERM;
}

static bool vouches(const struct peer_answer *p) {
    return p->testimony == TESTIMONY_VOUCHES;
}

static bool vouches_at_home(const struct peer_answer *p) {
    return vouches(p) && !p->moved;
}

static bool has_quorum_with(const struct peer_answer *peers, const struct join_facts *facts,
                            bool (*counts)(const struct peer_answer *p)) {
    uint64_t set[QUORUM_WORDS] = {0};
    for (uint16_t i = 1; i <= facts->members; i++)
        set[(i - 1) / 64] |= (uint64_t)(i == facts->self || counts(&peers[i])) << (i - 1) % 64;
    return join_is_quorum(facts, set);
}

/* A peer that objects again never weakens its objection. */
static void objection_raise(struct peer_answer *p, bool moved) {
    const struct objection old = p->objection.entry ? p->objection : (struct objection){0};
    CHECK(p->entry);
    p->objection = (struct objection){
        .entry = p->entry,
        .directory = p->directory,
        .node = p->node,
        .at_home = old.at_home || !p->moved,
        .firm = old.firm || p->runs || (moved && !p->moved),
    };
}

struct admission divergence_decide(struct peer_answer *peers, const struct join_facts *facts, bool moved) {
    struct admission a = {0};
    bool electable = has_quorum_with(peers, facts, may_have_term);
    for (uint16_t i = facts->members; i >= 1; i--) {
        struct peer_answer *p = &peers[i];
        struct objection *o = &p->objection;
        bool was_firm = o->entry && o->firm, member = !(facts->gone[(i - 1) / 64] >> (i - 1) % 64 & 1);
        bool replaced = !member || o->node != p->node || (p->directory && p->directory != o->directory);
        bool withdrawn = p->compared && p->compared <= o->entry;
        if ((replaced || withdrawn) && !o->firm) o->entry = 0;
        if (member && (p->testimony == TESTIMONY_CONTRADICTS || (!may_have_term(p) && !electable)))
            objection_raise(p, moved);
        if (vouches(p) || has_quorum_with(peers, facts, o->at_home && moved ? vouches_at_home : vouches)) o->entry = 0;
        CHECK(!was_firm || o->entry || vouches(p) || has_quorum_with(peers, facts, vouches));
        if (o->entry) a.objector = i;
        a.vouched = a.vouched || vouches(p);
    }
    return a;
}
