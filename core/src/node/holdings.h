/* Read-only queries of a node's data: its log, a value of its machine, a script's state.
 *
 *   question                           answer
 *   u8 HOLD_LOG, u64 first, u64 last   u64 committed, u64 applied; each entry: u64 index, u64 term, u8 kind, bytes
 *   u8 HOLD_VALUE, key                 the value's bytes; if the protocol decides values, the key is an instance
 *   u8 HOLD_STATE                      the state of a user's own protocol, as it saves it
 *   u8 HOLD_SHARD, u16 group           struct shard_held
 *   u8 HOLD_SLOTS, u16 group           a struct shard_slot for each slot
 *   u8 HOLD_FINGERPRINT                u64: of its state machine
 *   u8 HOLD_FIELDS                     struct inventory: of a user's machine, as machine_class.fields gives it
 *   u8 HOLD_WRITES                     of a versioned store: a struct stored_write for each sibling
 *
 * "bytes" is a u32 size, then the data. These messages pass between a live cluster's processes, and from nodes by
 * hand to clients, so a new question needs a new number. 5 is retired. */
#pragma once

#include "node/host.h"

enum {
    HOLD_LOG = 1,
    HOLD_VALUE = 2,
    HOLD_STATE = 3,
    HOLD_SHARD = 4,
    HOLD_WRITES = 6,
    HOLD_SLOTS = 7,
    HOLD_FINGERPRINT = 8,
    HOLD_FIELDS = 9
};

#define HOLD_ENTRIES_MAX 100000u   /* in one answer */
#define HOLD_BYTES_MAX (16u << 20) /* of one answer, which ends after the entry that exceeds it */

/* QRT_ENOTFOUND: there is no such value; QRT_EUNSUPPORTED: it holds nothing of that kind; QRT_EDOWN; QRT_ESCRIPT:
 * the user's code failed. */
qrt_status host_holds(const struct host *h, struct bytes question, struct buffer *answer);
