/* Orders that bring a slot from one group to another: commands in the logs of both, from a client that does nothing else.
 *
 *   give (old) --> export (old), take (new), again until nothing is left --> own (new) --> drop (old) --> tell (each other)
 *
 * What is exported and taken are items: u8 enum slot_part, then a key and a value, each as u32 size and bytes.
 *
 * From `give` on the old group serves the slot no more, and the new one begins with `own`. Each can be repeated, by another client as
 * well: a slot has a version, which `give` raises, and an order of an older one does nothing. */
#pragma once

#include "base/memory.h"
#include "base/status.h"
#include "shard/layout.h"

enum move_command_kind {                 /* beyond enum command_operation, with which commands begin */
                         SLOT_GIVE = 64, /* to `group`; the answer is a struct shard_slot */
                         SLOT_EXPORT =
                             65, /* a read: u64 counter of the machine, then items after `data`: a part and a key */
                         SLOT_TAKE = 66, /* data: items */
                         SLOT_OWN = 67,  /* the counter is at least `counter` */
                         SLOT_DROP = 68,
                         SLOT_TELL = 69, /* to the others: `group` has it */
                         SLOT_FIND = 70, /* a read, from any client: the answer is that of slot_moved */
};

enum slot_part { PART_PAIRS = 0, PART_LOCKS = 1, PART_DECISIONS = 2, PART_SESSIONS = 3, PART_COUNT = 4 };

struct move_command {
    uint8_t kind;
    uint16_t slot, group; /* group: to which it goes, or from which it comes */
    uint32_t version;
    uint64_t counter;
    struct bytes data;
};

void move_command_write(const struct move_command *o, struct buffer *out);
bool move_command_read(struct bytes command, struct move_command *o); /* false: it is something else */
/* A group's answer to whom it cannot serve, as it has no such slot: status QRT_ENOTLEADER, and where the slot is. */
static inline bool slot_moved(qrt_status status, struct bytes data, struct shard_slot *where) {
    if (status != QRT_ENOTLEADER || data.size != sizeof *where) return false;
    memcpy(where, data.data, sizeof *where);
    return true;
}
