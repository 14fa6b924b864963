/* The clients that wait for locks, in order of arrival. See lock_queue.c.
 *
 * A waiter that is silent keeps its place for ten times client_retry. The last holder and new clients join at the
 * end. */
#pragma once

#include "base/array.h"
#include "machine/lock_table.h"
#include "node/host.h"

struct lock_waiter;
struct lock_queue { /* zero-initialise. One serves all locks, as a client waits for one at a time */
    ARRAY(struct lock_waiter);
};

void lock_queue_free(struct lock_queue *q);
struct lock_queue lock_queue_clone(const struct lock_queue *q);
uint64_t lock_queue_fold(uint64_t hash, const struct lock_queue *q);

/* A COORDINATION_QUEUE was confirmed: the client has a place until that time. Returns whether it is its turn. */
bool lock_queue_ask(struct lock_queue *q, struct asker who, const struct coordination *c, bool held, int64_t now,
                    int64_t until);
/* The lock is free. True: *who is its first waiter, which has not been told so yet. */
bool lock_queue_call(struct lock_queue *q, struct bytes name, int64_t now, struct asker *who);
void lock_queue_granted(struct lock_queue *q, const struct coordination *lock, int64_t now);
uint32_t lock_queue_length(const struct lock_queue *q, struct bytes name, int64_t now);
