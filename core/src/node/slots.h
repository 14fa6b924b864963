/* Which slots of a sharded cluster an instance serves: part of its replicated state, as its machine is. */
#pragma once

#include "node/host.h"
#include "protocol/slot_order.h"

void slots_begin(struct instance *in, const struct shards *s); /* before any moves */
/* Takes them from the beginning of a snapshot; false: these are none. */
bool slots_restore(struct instance *in, struct bytes *snapshot);
bool slots_have(const struct instance *in, uint16_t slot, struct shard_slot *where); /* does it serve the slot? */
/* Answers in the machine's place what is about slots: an order, or a command on a key that is not here. False: the machine is to execute
 * it. A read changes nothing. */
bool slots_answer(struct instance *in, struct bytes command, bool read, struct buffer *reply, qrt_status *status);
/* A command comes again, and gets its session's answer, also where its slot has moved since. Only a mistake changes that answer. */
void slots_repeat(struct instance *in, struct bytes command, struct answer *a);
