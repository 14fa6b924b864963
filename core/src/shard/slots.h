/* Which slots of a sharded cluster an instance serves: part of its replicated state, as its machine is. */
#pragma once

#include "shard/move_commands.h"
#include "shard/state_fields.h"

void slots_begin(struct shard_state *shard, const struct shards *s); /* before any moves */
/* Takes them from the beginning of a snapshot; false: these are none. */
bool slots_restore(struct shard_state *shard, struct bytes *snapshot);
bool slots_have(const struct shard_state *shard, uint16_t slot, struct shard_slot *where); /* does it serve the slot? */
uint16_t slots_wanted(struct bytes command); /* the slot that it is for; KEY_SLOTS: it is for the group itself */
/* Whether another group has to serve that slot. Then the reply says which, for the status QRT_ENOTLEADER. */
bool slots_refuse(struct shard_state *shard, uint16_t slot, struct buffer *reply);
qrt_status slots_execute(struct shard_state *shard, const struct entry *entry, const struct move_command *o,
                         struct buffer *reply);
/* Answers in the machine's place a read that is an order, or is for a key that is not here. False: the machine is to answer it. */
bool slots_query(struct shard_state *shard, struct bytes command, struct buffer *reply, qrt_status *status);
