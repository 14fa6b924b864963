/* One attempt of a user's transaction, under optimistic concurrency control (Kung and Robinson 1981): its read set,
 * its write set, and the rule for the next attempt. Nothing here sends a request.
 *
 * Invariants
 *  1. The first value that is read of a key stays, and the commit compares it. A write of the key hides it.
 *  2. The steps of the commit are the reads and then the writes, each in the order of their keys' first use.
 *  3. A deletion ends a key's binding to a lock. So where keys can be bound, a later put does not hide it.
 *
 * With shards, the next attempt follows without a pause. */
#pragma once

#include "machine/tree.h"
#include "node/shard/txn_commands.h"

struct attempt_set {
    struct tree values; /* key -> u8 enum transaction_step_kind, the value */
    struct buffer keys; /* in order, as steps */
};

struct attempt { /* zero-initialise, set the times, then use */
    struct attempt_set reads, writes;
    struct attempt_set replaced; /* the deletions that a put has followed */
    int64_t begun, until;        /* until: no attempt follows a conflict from then on */
    uint32_t conflicts;          /* of the earlier attempts */
};

void attempt_free(struct attempt *a);
/* Takes a read (STEP_IS, STEP_ABSENT) or a write (STEP_PUT, STEP_DELETE). */
void attempt_add(struct attempt *a, const struct transaction_step *step);
/* False: the key must be read first. The value is valid until the next attempt_add; NULL data: the key is absent. */
bool attempt_get(const struct attempt *a, struct bytes key, struct bytes *value);
/* Appends the steps to commit; there may be none. failed: the user's code has ended with an error of its own.
 * binds: the store may have bound keys. */
void attempt_steps(const struct attempt *a, bool failed, bool binds, struct buffer *steps);
/* After a conflict. False: the time is over. Otherwise the caller waits until next->begun. bits: random. */
bool attempt_retry(const struct attempt *a, int64_t now, uint64_t bits, struct attempt *next);
