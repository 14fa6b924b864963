/* Requests that a node has parked until a key changes or a lock is free, and its memory of the latest changes. See waits.c. An instance that no client has asked to wait has NULL, which waits_free, waits_clone and waits_fold take. */
#pragma once

#include "machine/coordination.h"
#include "node/host.h"

void waits_free(struct waits **w);
struct waits *waits_clone(const struct waits *w);
uint64_t waits_fold(uint64_t hash, const struct waits *w);

/* Whether the instance takes the commands of machine/coordination.h. */
bool waits_served(const struct instance *in);
/* If so, this answers a confirmed read into *status and in->reply. False: it is no such command. */
bool waits_answer(struct host *h, struct instance *in, struct asker who, struct bytes request, qrt_status *status);
/* These need in->waits. */
void waits_key_changed(const struct host *h, struct instance *in, struct bytes key, uint64_t index);
/* The entry of that index is about to end the lock, unless it is a void expiry. */
void waits_lock_ends(const struct host *h, struct instance *in, struct bytes name, uint64_t index);
void waits_lock_granted(const struct host *h, struct instance *in, const struct coordination *lock);
