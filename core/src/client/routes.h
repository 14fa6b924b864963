/* Which group of a sharded cluster has a slot, as a client knows it: as the cluster began, until a group says that the slot has moved.
 * The same for the nodes of a group, which any node names when it refuses a request. */
#pragma once

#include "protocol/shards.h"

/* What a client knows of one group, where a session is known to that group alone. */
struct seat {
    uint16_t leader;            /* where the last answer came from, or the last hint; 0 unknown */
    uint16_t reader;            /* the same for reads, where they go elsewhere */
    uint64_t session, sequence; /* session 0: none */
    uint16_t unheard, silent;   /* requests since the last that it took; timeouts since its last answer */
};

struct routes {
    struct shards shards;        /* count 0: there is one group */
    struct shard_slot *moved;    /* by slot; NULL: no slot is known to have moved */
    struct shard_nodes *members; /* by group; NULL: no group is known to have changed */
    uint16_t there;              /* nodes that the cluster has by now */
};

uint16_t routes_find(const struct routes *r, uint16_t slot); /* its group */
/* False: this was known, or is older. */
bool routes_learn(struct routes *r, uint16_t slot, struct shard_slot where);
/* Its nodes, ascending; returns how many. nodes has room for all of the cluster. */
uint16_t routes_members(const struct routes *r, uint16_t group, uint16_t *nodes);
/* From the data of a refusal. False: it names no members, or no newer ones. */
bool routes_meet(struct routes *r, uint16_t group, struct bytes told);
void routes_free(struct routes *r);
void routes_clone(struct routes *to, const struct routes *from);
uint64_t routes_fingerprint(const struct routes *r);
