/* The table of which slots a shard serves, and the commands that move slots. It is part of its replicated state. */
#pragma once

#include "node/shard/move_commands.h"
#include "node/shard/state_fields.h"

void slots_begin(struct shard_state *shard, const struct shards *s); /* the table before any move */
/* Reads the table from the start of a snapshot; false: malformed. */
bool slots_restore(struct shard_state *shard, struct bytes *snapshot);
struct shard_slot slots_at(const struct shard_state *shard, uint16_t slot);
/* Whether it serves the slot. *where: the last owner that it knows of. */
bool slots_have(const struct shard_state *shard, uint16_t slot, struct shard_slot *where);
uint16_t slots_wanted(struct bytes command); /* the command's slot; KEY_SLOTS: it is for the group itself */
/* Whether this group does not serve the slot now. If so, the reply names its owner, for the status QRT_ENOTLEADER. */
bool slots_refuse(struct shard_state *shard, uint16_t slot, struct buffer *reply);
qrt_status slots_execute(struct shard_state *shard, const struct entry *entry, const struct move_command *o,
                         struct buffer *reply);
/* Answers the reads of a move, and reads of keys that are elsewhere. False: the state machine must answer. */
bool slots_query(struct shard_state *shard, struct bytes command, struct buffer *reply, qrt_status *status);
