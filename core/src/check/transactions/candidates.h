/* The operations of a history as effects on the model (map.h), in groups that share no key.
 *
 * The end of a lock with bound keys is an operation that no client has called. It is invoked when a release begins or
 * the holder's time runs out, and returns when a client learns that the lock has ended. */
#pragma once

#include "base/array.h"
#include "base/catalog.h"
#include "check/transactions/map.h"
#include "record/history/history.h"

#define NOT_RETURNED UINT64_MAX

struct candidate {
    const struct history_operation *op; /* NULL: the end of a lock */
    uint64_t token;                     /* of that lock */
    uint64_t invoked, returned;         /* positions, on a finer scale than those of the history */
    uint32_t first, end;                /* its effects */
    uint32_t low, high;                 /* the range that has all their keys */
    uint32_t group;
    bool writes;
};

struct candidates {
    ARRAY(struct candidate); /* by group, then in order of invocation */
    ARRAY(struct effect) effects;
    struct catalog names; /* of keys, of the bounds of ranges, and of locks */
    uint32_t *sorted;     /* by key of the model: its number in `names` */
    uint64_t *key_hashes;
    size_t keys; /* that operations name */

    const struct history_operation *strange; /* the first that the model does not know; NULL: it knows all */
    const struct history_operation *untimed; /* the first bound put whose lock the history does not have */
};

void candidates_read(struct candidates *c, const struct history *h);
void candidates_free(struct candidates *c);
struct bytes candidates_key(const struct candidates *c, uint32_t key); /* NULL data: it stands for a lock */
