/* The commands with which clients of the key-value store coordinate. All have one form:
 *
 *   u8 kind, u64 index, i64 wait_ns, the rest
 *
 * A field that a kind does not name is 0. */
#pragma once

#include "base/status.h"
#include "machine/command.h"

/* Crosses wire and disk. Other commands do not begin with these bytes. */
enum coordination_kind {
    /* A read. rest: a key. It is answered like a get if the key may have changed after `index`. Otherwise the node
     * answers COORDINATION_PARKED, and remembers the request for wait_ns. */
    COORDINATION_WAIT = 96,
};
#define COORDINATION_LAST COORDINATION_WAIT

/* The statuses of answers that end no operation. */
#define COORDINATION_PARKED QRT_ETIMEOUT /* nothing has happened up to the answer's index */
#define COORDINATION_WOKEN QRT_ECONFLICT /* a second answer to a parked request: ask again */

struct coordination {
    uint8_t kind;
    uint64_t index;
    int64_t wait_ns; /* as a user submits it: how long the whole operation may wait */
    struct bytes rest;
};

static inline bool coordination_begins(struct bytes data) {
    return data.size && data.data[0] >= COORDINATION_WAIT && data.data[0] <= COORDINATION_LAST;
}
bool coordination_decode(struct bytes data, struct coordination *c);
/* Replaces the buffer's content, into which c->rest may point. */
void coordination_encode(const struct coordination *c, struct buffer *out);
