/* What the transactions under way hold in an instance, and what it has decided as their coordinator (shard/txn_commands.h): part of
 * its replicated state, as its machine is. */
#pragma once

#include "shard/state_fields.h"
#include "shard/txn_commands.h"

void key_locks_free(struct key_locks *l);
struct key_locks key_locks_clone(const struct key_locks *l);
uint64_t key_locks_fingerprint(const struct key_locks *l);
void key_locks_write(const struct key_locks *l, struct buffer *out);
/* Takes them from the beginning of a snapshot; false: these are none. */
bool key_locks_restore(struct key_locks *l, struct bytes *snapshot);
/* Answers in the machine's place an order about a transaction, and a command on a key that one has locked. False: the machine is to
 * execute it. A read changes nothing. */
bool key_locks_answer(struct shard_state *shard, uint64_t index, struct bytes command, bool read, struct buffer *reply,
                      qrt_status *status);
/* Another node leads from this entry on. Only a mistake cares. */
void key_locks_new_leader(struct shard_state *shard);
/* The slot with which a record of `begun` moves. */
uint16_t key_locks_decider(struct bytes id);
/* A record of `locked`, or of `begun`, arrives with its slot at that index. False: it is malformed. */
bool key_locks_take(struct shard_state *shard, uint64_t index, bool begun, struct bytes key, struct bytes record);
