/* The commands that move a slot from one group, the source, to another, the target. A client that does nothing else
 * (client/roles/mover.c) writes them to the logs of both groups.
 *
 *   source    offer          freeze   export ...           hand         drop
 *   target            take                      take ...          own
 *   others                                                                     tell
 *             '------------ the source may cancel ----------'
 *
 * The first `take` is empty: it shows that the target can write, before the source stops taking writes.
 *
 * Invariants
 *  1. `hand` is written only after the target has committed all data, and `own` only after `hand`. So the source's log
 *     alone decides whether the slot moves, and no two groups serve it.
 *  2. The tables of slots say how far a move has come. So any client can continue it.
 *  3. `offer` and `cancel` raise the slot's version, and a command for another version does nothing. So any client may
 *     repeat any command at any time, and these commands need no session.
 *
 * Export and take carry items: u8 enum slot_part, then a key and a value, each as u32 size and bytes. */
#pragma once

#include "base/memory.h"
#include "base/status.h"
#include "node/shard/layout.h"

/* The first byte of a command. The numbers follow those of enum command_operation. Offer, freeze, hand, cancel and
 * look answer with the struct shard_slot that the group has afterwards. */
enum move_command_kind {
    SLOT_GIVE = 64, /* only in logs of 0.3.0: gives the slot to `group` at once, before any data is copied */
    /* A read of at most `counter` bytes of the items after `data` (a part and a key), in the lane `group`.
     * Answer: u64 counter of the machine, u8 1 if more items follow, the items. */
    SLOT_EXPORT = 65,
    SLOT_TAKE = 66, /* data: items. Take and own raise the machine's counter to at least `counter` */
    SLOT_OWN = 67,
    SLOT_DROP = 68,
    SLOT_TELL = 69,  /* `group` has the slot; the target of a cancelled move deletes its copy */
    SLOT_FIND = 70,  /* a read, from any client: slot_moved reads the answer */
    SLOT_OFFER = 71, /* to `group`, if the slot still has `version` */
    SLOT_FREEZE = 72,
    SLOT_HAND = 73,
    SLOT_CANCEL = 74,
    SLOT_LOOK = 75,   /* a read */
    SLOT_MOVING = 76, /* a read. Answer: a struct slot_set of the slots that leave this group, or arrive */
};

enum slot_part { PART_PAIRS = 0, PART_LOCKS = 1, PART_DECISIONS = 2, PART_SESSIONS = 3, PART_EXPIRY = 4 };

/* Lanes 1 to SLOT_LANES divide the items of a slot, so that several chunks can be under way. Lane 0 has all items. */
#define SLOT_LANES 8
#define SLOT_CHUNK_MAX 262144u /* bytes of one chunk, unless a single item is larger */

struct move_command {
    uint8_t kind;
    uint16_t slot, group; /* group: the target or the source of the move */
    uint32_t version;
    uint64_t counter;
    struct bytes data;
};

void move_command_write(const struct move_command *o, struct buffer *out);
bool move_command_read(struct bytes command, struct move_command *o); /* false: it is another kind of command */
/* Reads the answer of a group that does not serve the slot: status QRT_ENOTLEADER, and the slot's owner. */
static inline bool slot_moved(qrt_status status, struct bytes data, struct shard_slot *where) {
    if (status != QRT_ENOTLEADER || data.size != sizeof *where) return false;
    memcpy(where, data.data, sizeof *where);
    return true;
}
