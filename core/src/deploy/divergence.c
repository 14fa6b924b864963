/* See divergence.h. */
#include "deploy/divergence.h"

#include "deploy/join_rules.h"

enum testimony divergence_testimony(const struct provenance *node, const struct provenance *peer) {
    const struct lineage *own = &node->lineage, *other = &peer->lineage;
    if (lineage_parts(own, other)) return TESTIMONY_CONTRADICTS;
    if (node->start && peer->your_start == node->start) return TESTIMONY_VOUCHES;
    uint64_t term = node->last_term > own->term ? node->last_term : own->term;
    if (own->to <= other->to && own->term <= other->term && term == own->term)
        return other->from < own->to ? TESTIMONY_VOUCHES : TESTIMONY_NONE;
    bool unknown_start = peer->start && node->your_start && node->your_start != peer->start &&
                         join_restarts(node->your_start) >= join_restarts(peer->start);
    if (unknown_start && (peer->runs || (node->moved && !peer->moved))) return TESTIMONY_CONTRADICTS;
    return peer->term && peer->term < term ? TESTIMONY_LACKS_TERM : TESTIMONY_NONE;
}
