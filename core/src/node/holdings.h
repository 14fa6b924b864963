/* What a node holds, for whoever asks from outside: its log, a value of its machine, a script's state. Asking changes nothing.
 *
 *   question                             answer
 *   u8 HOLD_LOG, u64 first, u64 last     u64 committed, u64 applied; each entry: u64 index, u64 term, u8 kind, bytes
 *   u8 HOLD_VALUE, key                   the value's bytes; an instance's number is the key where a protocol decides values
 *   u8 HOLD_STATE                        the state of a user's own protocol, as it saves it
 *   u8 HOLD_SHARD, u16 group             struct shard_held
 *   u8 HOLD_SLOT, u16 group, u16 slot    nothing; QRT_ENOTFOUND unless that group serves the slot
 *
 * Bytes are a u32 size and so many. It crosses between a live cluster's processes, and from nodes by hand to
 * clients: a new question gets a number of its own. */
#pragma once

#include "node/host.h"

enum { HOLD_LOG = 1, HOLD_VALUE = 2, HOLD_STATE = 3, HOLD_SHARD = 4, HOLD_SLOT = 5 };

#define HOLD_ENTRIES_MAX 100000u   /* of one answer */
#define HOLD_BYTES_MAX (16u << 20) /* likewise; it ends behind the entry that exceeds it */

/* QRT_ENOTFOUND: there is no such value; QRT_EUNSUPPORTED: it holds nothing of that kind; QRT_EDOWN; QRT_ESCRIPT: the user's code
 * failed. */
qrt_status host_holds(const struct host *h, struct bytes question, struct buffer *answer);
