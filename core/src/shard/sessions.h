/* The sessions of clients in a sharded cluster: a command is executed once, whichever groups it is sent to (as in
 * RIFL, Lee et al. 2015).
 *
 * A client has one session for all groups, and numbers its commands. A group keeps the last number and answer of
 * each client id. So the ids bound the memory, and sessions never expire.
 *
 * Invariants
 *  1. Only the group that serves a command's slot executes it or records an answer. The others name that group, and
 *     the client sends the same command there, under the same number.
 *  2. A moving slot carries the last numbers of its old group, and the answers to its own commands. So its group
 *     knows of every command that was ever executed for it.
 *  3. Clients of an earlier run of a live cluster had the same ids, in other sessions. Their commands are all
 *     earlier in the log. */
#pragma once

#include "shard/state_fields.h"

/* Executes a client's command, unless it was executed before or belongs to another group. */
qrt_status slot_sessions_apply(struct shard_state *shard, const struct entry *entry, struct buffer *reply);
/* The part of a session's record that moves with a slot. */
struct bytes slot_sessions_export(struct bytes record, uint16_t slot);
/* Stores such a part in the slot's new group. mover: the session that moves the slot. False: malformed. */
bool slot_sessions_take(struct shard_state *shard, struct bytes record, uint16_t slot, uint64_t mover);
/* Reads the sessions from the start of a snapshot; false: malformed. */
bool slot_sessions_restore(struct shard_state *shard, struct bytes *snapshot);
