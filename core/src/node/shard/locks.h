/* The locks that open transactions hold in a shard, and the shard's decisions as their coordinator
 * (node/shard/txn_commands.h). They are part of its replicated state. */
#pragma once

#include "node/shard/state_fields.h"
#include "node/shard/txn_commands.h"

void key_locks_free(struct key_locks *l);
struct key_locks key_locks_clone(const struct key_locks *l);
uint64_t key_locks_fingerprint(const struct key_locks *l);
void key_locks_write(const struct key_locks *l, struct buffer *out);
/* Reads the locks from the start of a snapshot; false: malformed. */
bool key_locks_restore(struct key_locks *l, struct bytes *snapshot);
/* Answers a transaction's command, and any command on a locked key. False: the state machine must execute the
 * command. A read changes nothing. */
bool key_locks_answer(struct shard_state *shard, uint64_t index, struct bytes command, bool read, struct buffer *reply,
                      qrt_status *status);
/* Another node leads from this entry on. This matters only to a known bug. */
void key_locks_new_leader(struct shard_state *shard);
/* The slot with which a record of `begun` moves. */
uint16_t key_locks_decider(struct bytes id);
/* A record of `locked`, or of `begun`, arrives with its slot at that index. False: it is malformed. */
bool key_locks_take(struct shard_state *shard, uint64_t index, bool begun, struct bytes key, struct bytes record);
