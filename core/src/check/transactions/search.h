/* Whether the operations of a key-value store are strictly serializable, by a search for their order (Wing and Gong
 * 1993, with Lowe's memoisation of states). It knows transactions, scans, deletions of a prefix and bound keys. Values
 * may repeat, and keys may be deleted or appended to. It can take exponential time, so it is for histories that
 * transactions_check cannot judge. Every key is absent at first.
 *
 * A bound key must stay until a release begins or the holder's ttl runs out. It must be gone once a client knows that
 * the lock has ended: a release has returned, the token was refused, or the lock was granted again. A transaction may
 * always conflict. */
#pragma once

#include "check/transactions/candidates.h"
#include "check/verdict.h"

#define SEARCH_STATES_MAX 1000000 /* in addition to one per operation; beyond that the verdict is unknown */

struct mismatch {                   /* between an operation and a legal order of all that returned before it */
    const struct effect *effect;    /* the operation's; NULL: no such order was found in time */
    uint32_t key;                   /* where they differ; effect->end: at no single key */
    uint64_t count;                 /* of the keys that exist in the effect's range */
    const struct candidate *writer; /* the last that changed the key; NULL: it was never written */
};

struct searched {
    enum verdict verdict;
    size_t unfit;            /* violated: the first operation up to whose return there is no order */
    size_t operations, keys; /* the answered operations that took part, and all keys */
};

struct searched transactions_search(const struct history *h);
/* The same for the groups that `c` has. A violation sets *why, which points into `c`. */
struct searched candidates_search(const struct candidates *c, const struct history *h, struct mismatch *why);
