/* Where the data of a sharded cluster is: a key has a slot, a slot belongs to a group, and a group has nodes.
 *
 *   key --hash--> slot 0..1023 --> group 1..count --> `replicas` nodes
 *
 * Each group has its own log, leader and state machine; users call it a shard. A cluster without shards has one
 * group, number 0. */
#pragma once

#include "base/slots.h"

#define SHARDS_MAX 64
#define SHARD_REPLICAS_MAX 9
#define SHARD_NODES_MAX 64 /* the most nodes of a cluster whose groups change their members */
/* What a second replica in a region weighs against the replicas that a node holds: more than all of them. */
#define SHARD_CROWDED (2 * SHARDS_MAX)

struct shards {
    uint16_t count;           /* 0: the cluster has one group, of all its members */
    uint16_t replicas, nodes; /* nodes: the number that the cluster began with */
    bool change;              /* groups replace their members: node/replicas.h */
    const uint8_t
        *owners;          /* the first group of each slot (node/shard/owners.h); NULL: slots go to the groups in turn */
    const uint8_t *homes; /* the table of shards_spread; NULL: the nodes of a group are neighbours */
};

/* The nodes of a group, as a node or client knows them. A higher version is newer. */
struct shard_nodes {
    uint64_t version; /* a commit index at which these were the group's members; 0: its first members */
    uint64_t nodes;   /* bit i - 1: node i */
};

static inline void shards_keep_newer(struct shard_nodes *known, struct shard_nodes other) {
    if (other.version > known->version) *known = other;
}
static inline uint64_t shards_bit(uint16_t node) {
    return UINT64_C(1) << (node - 1);
}
/* Lists the nodes of a set, ascending; returns how many. */
uint16_t shards_list(uint64_t set, uint16_t nodes[SHARD_NODES_MAX]);

/* The default group, for calls that name no group. */
static inline uint16_t shards_first(const struct shards *s) {
    return s->count != 0;
}

/* Where a slot is, as one group or client knows it. A higher version is newer. */
struct shard_slot {
    uint32_t version; /* rises when a move begins, and when it is cancelled */
    uint16_t group;
    uint8_t state;     /* enum slot_state */
    uint8_t cancelled; /* with its owner: the target of its last move, if that was cancelled */
};

enum slot_state {                   /* node/shard/move_commands.h has the transitions */
                  SLOT_HERE = 0,    /* that group has the slot, and no move is under way */
                  SLOT_GIVEN = 1,   /* only in data of 0.3.0: like SLOT_HANDED, but that group may lack the data */
                  SLOT_ARRIVES = 2, /* from that group, which has not handed it over as far as this one knows */
                  SLOT_OFFERED = 3, /* to that group; still served here */
                  SLOT_FROZEN = 4,  /* being copied to that group; only reads are served here */
                  SLOT_HANDED = 5,  /* to that group, which has all its data; the old copy is still here */
};

/* The group that says so is the source of a move, and may still cancel it. */
static inline bool slot_stays(struct shard_slot s) {
    return s.state == SLOT_OFFERED || s.state == SLOT_FROZEN;
}
/* The group that says so is the source of a move. */
static inline bool slot_leaves(struct shard_slot s) {
    return s.state != SLOT_HERE && s.state != SLOT_ARRIVES;
}
/* Whether `group`, which has the slot as `s`, serves its reads and writes. */
static inline bool slot_is_served(struct shard_slot s, uint16_t group) {
    return s.state == SLOT_OFFERED || (s.state == SLOT_HERE && s.group == group);
}
/* The last owner that `group` knows of, which has the slot as `s`. */
static inline struct shard_slot slot_owner(struct shard_slot s, uint16_t group) {
    bool open = slot_stays(s) || s.state == SLOT_ARRIVES;
    return (struct shard_slot){.version = s.version - open, .group = slot_stays(s) ? group : s.group};
}

/* The session of a client, in all groups (node/shard/sessions.h). run: distinguishes the runs of live clusters on one
 * folder. */
static inline uint64_t session_of(uint64_t run, uint16_t client) {
    return run << 16 | client;
}
static inline uint64_t session_run(uint64_t session) {
    return session >> 16;
}
static inline uint16_t session_client(uint64_t session) {
    return (uint16_t)session;
}

static inline uint16_t shards_of_slot(const struct shards *s, uint16_t slot) { /* the group before any move */
    return s->owners ? s->owners[slot] : (uint16_t)(1 + slot % s->count);
}
bool shards_has(const struct shards *s, uint16_t group, uint16_t node); /* whether the node is a first member */
/* the preferred first leader; this spreads the leaders */
uint16_t shards_leader(const struct shards *s, uint16_t group);
/* Lists the first members of a group, ascending; returns how many. Groups begin at even distances, so that all nodes
 * have equally many replicas. */
uint16_t shards_members(const struct shards *s, uint16_t group, uint16_t members[SHARD_REPLICAS_MAX]);
/* Chooses first members that are spread over regions, as evenly as the regions' sizes allow; among equal choices, the
 * node with the fewest replicas. regions: by node. Returns `replicas` nodes for each group, its preferred leader first;
 * the caller frees them. */
uint8_t *shards_spread(const struct shards *s, const uint8_t *regions);
/* The groups of a node, ascending; returns how many. Without shards that is group 0. */
uint16_t shards_of_node(const struct shards *s, uint16_t node, uint16_t groups[SHARDS_MAX]);
/* The number of voters of one group. all: that number in a cluster without shards. */
static inline unsigned shards_voters(const struct shards *s, unsigned all) {
    return s->count ? s->replicas : all;
}

/* Restricts the configuration of an instance to the members of its group, which it writes to `members`. */
struct protocol_config;
void shards_configure(const struct shards *s, struct protocol_config *config, uint16_t members[SHARD_NODES_MAX]);
