/* The sessions of clients in a sharded cluster: a command is executed once, whichever groups it is sent to (as in
 * RIFL, Lee et al. 2015).
 *
 * A client has one session for all groups, and numbers its commands. A group keeps the last number and answer of a
 * limited number of sessions. If it has too many, those with the lowest numbers expire. The group cannot tell an
 * expired session from a new one, so it keeps a floor: the highest number that has expired.
 *
 * Clients take the numbers from their clock (as in Liskov, Shrira and Wroclawski 1991). So a new command is above the
 * floor, however long its client was idle. A wrong clock can only get commands refused.
 *
 * Invariants
 *  1. Only the group that serves a command's slot executes it or records an answer. The others name that group, and
 *     the client sends the same command there, under the same number.
 *  2. No command at or below the floor is executed. That holds for known sessions too: the session may have expired
 *     in the group that had the slot before.
 *  3. A moving slot carries the last numbers of its old group, the answers to its own commands, and the floor. So each
 *     command that was ever executed for it is known to its group, or is at or below the floor.
 *  4. The limit changes answers, so it comes from entries of the log, and never from a node's options.
 *  5. Clients of an earlier run of a live cluster had the same ids, in other sessions. Their commands are all
 *     earlier in the log. */
#pragma once

#include "node/shard/state_fields.h"

#define SLOT_SESSION_HEAD 24 /* bytes of a session's record before the answer */

/* Executes a client's command, unless it was executed before or belongs to another group. */
qrt_status slot_sessions_apply(struct shard_state *shard, const struct entry *entry, struct buffer *reply);
/* The part of a session's record that moves with a slot; it may be in `head`. An answer that is too large for a
 * proposal does not move. A repetition of its command then gets QRT_ESESSION, and is not executed. */
struct bytes slot_sessions_export(struct bytes record, uint16_t slot, uint8_t head[SLOT_SESSION_HEAD]);
/* Stores such a part in the slot's new group. mover: the session that moves the slot. False: malformed. */
bool slot_sessions_take(struct shard_state *shard, struct bytes record, uint16_t slot, uint64_t mover);
/* Stores the struct session_expiry of the slot's old group. False: malformed. */
bool slot_sessions_take_expiry(struct shard_state *shard, struct bytes expiry);
/* Reads the sessions from the start of a snapshot; false: malformed. */
bool slot_sessions_restore(struct shard_state *shard, struct bytes *snapshot);
