/* Which shards a node has, and what it knows of the others.
 *
 * Any node takes any request: for a shard that it does not have, it answers with the shard's leader and members.
 *
 * Where shards change their members, each leader announces its committed members to all nodes, again and again. A
 * node follows:
 *
 *   named, and has no replica       it starts one, as a member with a wiped disk: it may have been a member before
 *   not named, and has a replica    it deletes the replica, unless its own log may be newer than the announcement
 *
 * So a late or lost announcement is safe: at worst a replica is started in vain, and deleted again. For that, the
 * protocol must never let such replicas form a quorum with a deposed leader. After a restart, the store says which
 * replicas the node has.
 *
 * A shard that is the last to need an old log file takes a checkpoint, so that a quiet shard keeps no files in use. */
#pragma once

#include "node/host.h"

#define REPLICAS_BEATS 4 /* heartbeats of the failure detector between two announcements */

struct shard_news { /* the newest announcement of a shard; zeros: none since the node started */
    struct shard_nodes members;
    uint64_t leader;
};

void replicas_reset(struct host *h); /* before a start reads the store */
/* Call after the store was read. A node whose store never held anything has the replicas that the cluster began
 * with. how: qrt_start. */
void replicas_begin(struct host *h, uint8_t how, bool stored);
bool replicas_complete(const struct host *h); /* the node has heard of every shard, and runs all its replicas */
void replicas_announce(struct host *h);
/* Whether an announcement, or a message for a group that the node does not have, is valid. False: no honest peer
 * sends it. */
bool replicas_takes(const struct host *h, const struct message *m);
void replicas_receive(struct host *h, const struct message *m);
/* The shard's members, as a redirect tells them to a client: a struct shard_nodes. */
static inline struct bytes replicas_told(const struct host *h, uint16_t group) {
    return bytes_of(&h->news[group].members, sizeof(struct shard_nodes));
}
