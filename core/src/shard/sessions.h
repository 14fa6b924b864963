/* The sessions of clients in a sharded cluster: a command is executed once, whichever groups it is sent to (as in RIFL, Lee et al. 2015).
 *
 * A client has one session for all groups, and numbers its commands. A group keeps the last number and answer of each client. So sessions
 * need no room but that of the clients' ids, and never expire.
 *
 * Invariants
 *  1. Only the group that serves a command's slot executes it or records an answer. The others name that group, and the client sends the
 *     same command there, under the same number.
 *  2. A slot brings the last numbers of its old group along, and the answers to its own commands. So its group knows of every command
 *     that was ever executed for it.
 *  3. Clients of an earlier run of a live cluster had the same ids, in other sessions. Their commands are all earlier in the log. */
#pragma once

#include "shard/state_fields.h"

/* Executes a client's command, unless that was done before, or is for another group to do. */
qrt_status slot_sessions_apply(struct shard_state *shard, const struct entry *entry, struct buffer *reply);
/* What goes along with a slot, of a record of shard->sessions. */
struct bytes slot_sessions_export(struct bytes record, uint16_t slot);
/* Takes that in the slot's new group. mover: the session that brings it. False: it is malformed. */
bool slot_sessions_take(struct shard_state *shard, struct bytes record, uint16_t slot, uint64_t mover);
/* Takes them from the beginning of a snapshot; false: these are none. */
bool slot_sessions_restore(struct shard_state *shard, struct bytes *snapshot);
