/* The commands with which clients of the key-value store coordinate. All have one form:
 *
 *   u8 kind, u64 index, u64 token, i64 ttl_ns, i64 wait_ns, the rest
 *
 * A field that a kind does not name is 0. The index of a LOCK or a RENEW may be a holder, which the machine ignores. */
#pragma once

#include "base/status.h"
#include "machine/command.h"

/* Crosses wire and disk. Other commands do not begin with these bytes. */
enum coordination_kind {
    /* A read. As COORDINATION_WAIT, for all keys that begin with `rest`. A change is answered with QRT_OK and no bytes. */
    COORDINATION_WAIT_PREFIX = 93,
    /* A read -> for each held lock, by name: its name and its owner as strings, u64 token, i64 ttl_ns, u32 waiters. */
    COORDINATION_LIST = 94,
    /* A read. rest: the name of a lock; index: a holder. QRT_OK if the lock is free and no waiter is ahead; otherwise
     * COORDINATION_PARKED. The client keeps its place for wait_ns, so with 0 it leaves. */
    COORDINATION_QUEUE = 95,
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
    /* As COORDINATION_FENCED; rest: a put, whose key is deleted when the lock ends. QRT_ETOOLARGE: LOCK_KEYS_MAX. */
    COORDINATION_BOUND = 103,
    /* rest: a prefix, not empty; token: a fence, or 0 -> the number of deleted keys as decimal text; QRT_EFENCED;
     * QRT_ETOOLARGE: PREFIX_KEYS_MAX */
    COORDINATION_DELETE_PREFIX = 104,
};
#define COORDINATION_FIRST COORDINATION_WAIT_PREFIX
#define COORDINATION_LAST COORDINATION_DELETE_PREFIX

#define LOCK_KEYS_MAX 10000u    /* that are bound to one lock */
#define PREFIX_KEYS_MAX 100000u /* that one entry deletes: a node sends no heartbeat while it applies the entry */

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
    return data.size && data.data[0] >= COORDINATION_FIRST && data.data[0] <= COORDINATION_LAST;
}
static inline bool coordination_is(struct bytes data, enum coordination_kind kind) {
    return data.size && data.data[0] == kind;
}
static inline bool coordination_waits(uint8_t kind) { /* for a change of keys */
    return kind == COORDINATION_WAIT || kind == COORDINATION_WAIT_PREFIX;
}
static inline bool coordination_wraps(uint8_t kind) { /* its rest is a command of command.h */
    return kind == COORDINATION_FENCED || kind == COORDINATION_BOUND;
}
bool coordination_decode(struct bytes data, struct coordination *c);
/* Replaces the buffer's content, into which c->rest may point. */
void coordination_encode(const struct coordination *c, struct buffer *out);
/* The write within a COORDINATION_FENCED or _BOUND; any other bytes as they are. */
struct bytes coordination_unfenced(struct bytes data);

/* The owner under which a client (its number, without QRT_CLIENT) takes locks: "c1". On a connection to nodes by hand,
 * every program has a c1, so the connection's random number follows: "c1@5f0c...". Returns its length. */
#define LOCK_OWNER_MAX 32
size_t lock_owner(uint16_t client, uint64_t connection, char out[LOCK_OWNER_MAX]);
/* A holder is an owner as one number, which is never 0. The low 16 bits of a connection's number are free for that. */
static inline uint64_t lock_holder(uint16_t client, uint64_t connection) {
    return connection | QRT_CLIENT | client;
}
size_t lock_holder_owner(uint64_t holder, char out[LOCK_OWNER_MAX]);
