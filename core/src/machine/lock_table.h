/* The locks that expire: replicated state beside the keys of the key-value store. It has no clock; node/keys/expiry.c says
 * when a lock's time is over.
 *
 * A token is epoch << LOCK_EPOCH_SHIFT, plus a count that may carry into the epoch. A cluster that was restored has
 * lost the last tokens that were given out, so it begins a new epoch. */
#pragma once

#include "machine/bindings.h"
#include "machine/coordination.h"
#include "machine/tree.h"

#define LOCK_EPOCH_SHIFT 16

/* Which commands a store executes. An entry raises the level. */
enum kv_level {
    KV_PLAIN = 0, /* the table is closed */
    KV_LOCKS = 1,
    KV_MANY_KEYS = 2, /* transactions, prefix deletes and bound keys */
};

struct lock_table { /* zeroed: closed */
    uint8_t level;
    uint64_t last_token;
    uint64_t life;        /* of the cluster that began this epoch (deploy/member.h); 0: the first */
    struct tree by_token; /* u64 token -> u64 renewed, i64 ttl_ns, name */
    struct tree names;    /* of the held locks */
    struct bindings bindings;
};

struct held_lock {
    uint64_t token;
    uint64_t renewed; /* the index of the entry that granted or last renewed it */
    int64_t ttl_ns;
    struct bytes name; /* points into the table until its next change */
};

void lock_table_free(struct lock_table *t);
void lock_table_clone(struct lock_table *to, const struct lock_table *from);
uint64_t lock_table_fold(uint64_t hash, const struct lock_table *t); /* a closed table leaves the hash as it is */
void lock_table_write(const struct lock_table *t, struct buffer *out);
/* Reads into a closed table; free it in any case. pairs: the store's keys. */
bool lock_table_read(struct lock_table *t, uint8_t level, const struct tree *pairs, struct reader *in);

/* Whether the table's locks were taken before the cluster was restored or rebuilt into that life. */
static inline bool lock_table_predates(const struct lock_table *t, uint64_t life) {
    return life && life != t->life;
}
/* Raises the level. If the table predates that life, all locks are free, and the tokens are of that epoch at least. */
void lock_table_open(struct lock_table *t, uint8_t level, uint64_t life, uint64_t epoch);
bool lock_table_find(const struct lock_table *t, uint64_t token, struct held_lock *lock);
bool lock_table_next(struct tree_cursor *of_by_token, struct held_lock *lock);
bool lock_table_holds(const struct lock_table *t, struct bytes name);
/* Executes COORDINATION_LOCK, _RENEW, _UNLOCK or _EXPIRE as the entry of that index. The caller deletes the keys of a
 * lock that ends. */
qrt_status lock_table_apply(struct lock_table *t, uint64_t index, const struct coordination *c, struct buffer *reply);
