/* The commands with which clients of the key-value store coordinate. All have one form:
 *
 *   u8 kind, u64 index, u64 token, i64 ttl_ns, i64 wait_ns, the rest
 *
 * A field that a kind does not name is 0. */
#pragma once

#include "base/status.h"
#include "components/machine/command.h"

/* Crosses wire and disk. Other commands do not begin with these bytes. */
enum coordination_kind {
    /* A read. rest: a key. It is answered like a get if the key may have changed after `index`. Otherwise the node
     * answers COORDINATION_PARKED, and remembers the request for wait_ns. */
    COORDINATION_WAIT = 96,
    COORDINATION_WAIT_FREE = 97, /* the same for the lock named `rest`: QRT_OK as soon as it is free */
    COORDINATION_LOCK = 98,      /* rest: the name; ttl_ns -> struct lock_grant; QRT_ECAS: it is held */
    COORDINATION_RENEW = 99,     /* token -> struct lock_grant; QRT_EFENCED -> u64 token. It needs no session */
    COORDINATION_UNLOCK = 100,   /* token; QRT_ENOTFOUND */
    /* From the leader, without a session. token; index: the entry of the last renewal, which a later renewal voids. */
    COORDINATION_EXPIRE = 101,
    COORDINATION_FENCED = 102, /* token; rest: a write, which is executed if the token's lock is held; QRT_EFENCED */
};
#define COORDINATION_LAST COORDINATION_FENCED

#define LOCK_TTL_MIN_NS INT64_C(1000000)
#define LOCK_TTL_MAX_NS INT64_C(1000000000000000)

struct lock_grant { /* crosses wire and disk */
    uint64_t token;
    int64_t ttl_ns;
    uint64_t name; /* its hash */
};

/* The statuses of answers that end no operation. */
#define COORDINATION_PARKED QRT_ETIMEOUT /* nothing has happened up to the answer's index */
#define COORDINATION_WOKEN QRT_ECONFLICT /* a second answer to a parked request: ask again */

struct coordination {
    uint8_t kind;
    uint64_t index, token;
    int64_t ttl_ns;
    int64_t wait_ns; /* as a user submits it: how long the whole operation may wait */
    struct bytes rest;
};

static inline bool coordination_begins(struct bytes data) {
    return data.size && data.data[0] >= COORDINATION_WAIT && data.data[0] <= COORDINATION_LAST;
}
bool coordination_decode(struct bytes data, struct coordination *c);
/* Replaces the buffer's content, into which c->rest may point. */
void coordination_encode(const struct coordination *c, struct buffer *out);
/* The write within a COORDINATION_FENCED; any other bytes as they are. */
struct bytes coordination_unfenced(struct bytes data);
