/* What a client knows of a sharded cluster: which group has each slot, and which nodes each group has. It starts
 * from the cluster's first layout. It learns of moves from the groups, and of new members from any node that refuses
 * a request. */
#pragma once

#include "base/random.h"
#include "node/shard/layout.h"
#include "protocol/protocol.h"

/* What a client knows of one group. */
struct seat {
    uint16_t leader;          /* where the last answer came from, or the last hint; 0 unknown */
    uint16_t reader;          /* the same for reads, where they go elsewhere */
    uint64_t session;         /* 0: none, or the group has not answered since an unknown outcome */
    uint16_t unheard, silent; /* requests since the last that it accepted; timeouts since its last answer */
    uint16_t setbacks;        /* timeouts and pauses since it accepted a request, or the client took a detour */
};

struct routes {
    struct shards shards;        /* count 0: there is one group */
    struct shard_slot *moved;    /* by slot; NULL: no slot is known to have moved */
    struct shard_nodes *members; /* by group; NULL: no group is known to have changed */
    struct seat *seats;          /* by group; the client itself holds the seat of the current group */
    uint16_t group;              /* the current group, which the request under way is for; 0: there are no shards */
    uint16_t there;              /* nodes that the cluster has by now */
};

/* there: the number of nodes that the cluster has by now. */
void routes_init(struct routes *r, const struct shards *shards, uint16_t there);
/* Makes `group` the current group: stores *seat for the previous group, and loads the seat of the new one. */
void routes_enter(struct routes *r, uint16_t group, struct seat *seat);
void routes_forget_sessions(struct routes *r);
/* If all `members` of the current group are silent, other nodes may have replaced them, and any node knows which. So
 * this mostly returns a random node then. 0: ask a member. */
uint16_t routes_outsider(const struct routes *r, const struct seat *seat, uint16_t members, struct random *random);
uint16_t routes_find(const struct routes *r, uint16_t slot); /* the group of the slot */
/* False: the client knew this, or knows something newer. */
bool routes_learn(struct routes *r, uint16_t slot, struct shard_slot where);
/* Lists a group's nodes, ascending; returns how many. `nodes` has room for all nodes of the cluster. */
uint16_t routes_members(const struct routes *r, uint16_t group, uint16_t *nodes);
/* Learns a group's members from the data of a refusal. False: it names no newer members. */
bool routes_meet(struct routes *r, uint16_t group, struct bytes told);
/* Asks nodes of a few groups, other than the silent one, where the slot is. number: of the exchange under way. */
void routes_ask(const struct routes *r, struct random *random, uint16_t silent, uint16_t slot, uint64_t number,
                struct outbox *out);
/* Takes an answer to routes_ask. False: it says nothing new about the slot. */
bool routes_hear(struct routes *r, uint16_t slot, const struct message *m);
void routes_free(struct routes *r);
void routes_clone(struct routes *to, const struct routes *from);
/* These fold what the client knows of slots and members, and of leaders and sessions, into `hash`. */
uint64_t routes_fingerprint(const struct routes *r, uint64_t hash);
uint64_t routes_seats_fingerprint(const struct routes *r, uint64_t hash);
