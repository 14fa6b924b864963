/* Decides whether a starting node's data belongs to the cluster, or to a copy of the cluster that ran on its own.
 *
 * If both have applied entries since they were copied, their lineages conflict (node/audit/lineage.h). But a quiet cluster has
 * applied nothing, so the copy's log merely looks longer, and would win an election. Its starts give it away: the copy
 * knows starts of its peers that never happened here, and no peer has heard of its own last start.
 *
 * Invariants
 *  1. A peer contradicts the data if their lineages conflict.
 *  2. Otherwise it vouches for the data if it knows the node's last start, or if the data is not ahead of its own and
 *     is proven to have the same history (lineage_compare). It vouches for nothing else.
 *  3. Otherwise it contradicts data that is ahead of its own, if
 *      - the node knows a start of the peer that the peer has not had. The peer's directory might be an old copy instead.
 *        So the peer must be running, which other nodes have accepted, or only the node must come from another address; or
 *      - the node has an entry of a term that so many running peers have not reached that it had no leader.
 *     After a kill or a power failure, the stored lineage may lack entries. If the log ends in a later term than the
 *     lineage, no peer can compare those entries, so the data counts as ahead.
 *  4. Contradicted data is in doubt while a peer's objection stands. An objection ends if that peer vouches for the
 *     data, or if the peers that vouch form a quorum with the node. So one foreign directory does not keep healthy nodes
 *     out. But directories that have all come from other addresses cannot overrule one that has stayed, however many
 *     they are.
 *  5. An objection is firm if the peer was running, or if only the node came from another address. Otherwise nothing
 *     favours either directory, and the operator decides: such an objection also ends when the peer's directory is
 *     replaced, or the peer is removed. A copy has the number of its original. So a directory also counts as replaced if
 *     the conflict is gone, although neither lineage has forgotten that entry.
 *  6. A node whose data is in doubt takes no part, and its peers ignore its answers. The doubt is durable, because the
 *     evidence of 3 is lost when the peer restarts.
 *  7. Data that no peer contradicts takes part, even if no peer vouches for it.
 *
 * A lineage proves nothing if its file was lost, if the node or a snapshot's sender failed just after an election or a
 * catch-up, if its reigns do not reach back to the copy, or if its leaders named no reigns, as in data up to 0.9.0
 * and in protocols that repair no lost disk. */
#pragma once

#include "deploy/join_rules.h"
#include "node/audit/lineage.h"

#define DOUBTED_FILE "doubted" /* in the data directory, while the data is in doubt */

struct provenance {      /* what one node says to another */
    uint64_t start;      /* the incarnation of its last start */
    uint64_t your_start; /* the last one of the other node that it has heard of */
    uint64_t term;       /* its current term, if it runs; 0: not known */
    uint64_t last_term;  /* of its log's last entry at its start. It is not sent; 0: not known */
    bool runs;           /* it takes part, and is not recovering lost data */
    bool moved;          /* its directory last ran at another address */
    struct lineage lineage;
};

enum testimony {
    TESTIMONY_NONE,
    TESTIMONY_VOUCHES,
    TESTIMONY_CONTRADICTS,
    TESTIMONY_LACKS_TERM, /* it contradicts, if the other nodes are no quorum */
};

struct objection {
    uint64_t entry;     /* from which on the data differs; 0: the peer has no objection */
    uint64_t directory; /* the number of the peer's directory */
    uint16_t node;
    bool at_home; /* that directory last ran at its present address */
    bool firm;
};

struct peer_answer { /* what a starting node knows of one peer */
    uint16_t node;
    /* From its last answer; zeroed before the first. */
    enum testimony testimony;
    uint64_t entry;     /* the first in which the two may differ */
    uint64_t compared;  /* both lineages have all their reigns from this entry on, without a conflict; else 0 */
    uint64_t directory; /* its number */
    bool runs, moved;
    struct objection objection; /* it outlasts the process */
};

struct admission {
    uint16_t objector; /* a peer's place, if the data is in doubt; else 0 */
    bool vouched;      /* a peer vouches for the data */
};

/* Invariants 1 to 3: what the peer says of the node's data. */
enum testimony divergence_testimony(const struct provenance *node, const struct provenance *peer);
/* Notes an answer. peer: NULL if the answer has no provenance. directory: the number of the peer's. */
void divergence_hear(struct peer_answer *p, const struct provenance *node, const struct provenance *peer,
                     uint64_t directory);
/* Invariants 4 to 7. Updates the objections of peers[1..facts->members]. moved: as in the node's provenance. */
struct admission divergence_decide(struct peer_answer *peers, const struct join_facts *facts, bool moved);
