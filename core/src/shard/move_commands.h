/* The commands that move a slot from one group to another. A client that does nothing else (client/roles/mover.c)
 * writes them to the logs of both groups.
 *
 *   give (old) --> export (old), take (new), until nothing is left --> own (new) --> drop (old) --> tell (others)
 *
 * Export and take carry items: u8 enum slot_part, then a key and a value, each as u32 size and bytes.
 *
 * The old group stops serving the slot at `give`, and the new group starts at `own`. Any client may repeat any
 * command: `give` raises the slot's version, and a command with an older version does nothing. */
#pragma once

#include "base/memory.h"
#include "base/status.h"
#include "shard/layout.h"

/* The first byte of a command. The numbers follow those of enum command_operation. */
enum move_command_kind {
    SLOT_GIVE = 64,   /* to `group`; the answer is a struct shard_slot */
    SLOT_EXPORT = 65, /* a read: u64 counter of the machine, then the items after `data` (a part and a key) */
    SLOT_TAKE = 66,   /* data: items */
    SLOT_OWN = 67,    /* raises the machine's counter to at least `counter` */
    SLOT_DROP = 68,
    SLOT_TELL = 69, /* to the other groups: `group` has the slot */
    SLOT_FIND = 70, /* a read, from any client: slot_moved reads the answer */
};

enum slot_part { PART_PAIRS = 0, PART_LOCKS = 1, PART_DECISIONS = 2, PART_SESSIONS = 3, PART_COUNT = 4 };

struct move_command {
    uint8_t kind;
    uint16_t slot, group; /* group: the target or the source of the move */
    uint32_t version;
    uint64_t counter;
    struct bytes data;
};

void move_command_write(const struct move_command *o, struct buffer *out);
bool move_command_read(struct bytes command, struct move_command *o); /* false: it is another kind of command */
/* Reads the answer of a group that does not have the slot: status QRT_ENOTLEADER, and where the slot is. */
static inline bool slot_moved(qrt_status status, struct bytes data, struct shard_slot *where) {
    if (status != QRT_ENOTLEADER || data.size != sizeof *where) return false;
    memcpy(where, data.data, sizeof *where);
    return true;
}
