/* Which group of a sharded cluster has a slot, as a client knows it: as the cluster began, until a group says that the slot has moved.
 * The same for the nodes of a group, which any node names when it refuses a request. */
#pragma once

#include "base/random.h"
#include "protocol/protocol.h"
#include "shard/layout.h"

/* What a client knows of one group. */
struct seat {
    uint16_t leader;          /* where the last answer came from, or the last hint; 0 unknown */
    uint16_t reader;          /* the same for reads, where they go elsewhere */
    uint64_t session;         /* 0: none, or the group has not answered since an unknown outcome */
    uint16_t unheard, silent; /* requests since the last that it took; timeouts since its last answer */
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
uint16_t routes_find(const struct routes *r, uint16_t slot); /* its group */
/* False: this was known, or is older. */
bool routes_learn(struct routes *r, uint16_t slot, struct shard_slot where);
/* Its nodes, ascending; returns how many. nodes has room for all of the cluster. */
uint16_t routes_members(const struct routes *r, uint16_t group, uint16_t *nodes);
/* From the data of a refusal. False: it names no members, or no newer ones. */
bool routes_meet(struct routes *r, uint16_t group, struct bytes told);
/* Asks nodes of a few other groups than the silent one where the slot is. number: of the exchange under way. */
void routes_ask(const struct routes *r, struct random *random, uint16_t silent, uint16_t slot, uint64_t number,
                struct outbox *out);
/* An answer to that. False: it says nothing new about the slot. */
bool routes_hear(struct routes *r, uint16_t slot, const struct message *m);
void routes_free(struct routes *r);
void routes_clone(struct routes *to, const struct routes *from);
/* These fold what the client knows of slots and members, and of leaders and sessions, into `hash`. */
uint64_t routes_fingerprint(const struct routes *r, uint64_t hash);
uint64_t routes_seats_fingerprint(const struct routes *r, uint64_t hash);
