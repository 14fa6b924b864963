/* Requests that a node has parked until a key changes or a lock is free, and its memory of the latest changes. See waits.c. An instance that no client has asked to wait has NULL, which waits_free, waits_clone and waits_fold take. */
#pragma once

#include "components/machine/coordination.h"
#include "node/host.h"

void waits_free(struct waits **w);
struct waits *waits_clone(const struct waits *w);
uint64_t waits_fold(uint64_t hash, const struct waits *w);

/* Whether the instance takes the commands of components/machine/coordination.h. */
bool waits_served(const struct instance *in);
/* Answers a confirmed read into *status and in->reply. False: the read is not a wait. */
bool waits_answer(struct host *h, struct instance *in, struct asker who, struct bytes request, qrt_status *status);
/* The machine has executed that entry without an error. */
void waits_applied(struct host *h, struct instance *in, const struct entry *entry);
/* Tells the clients whose parked requests have that kind and that key or name to ask again. Needs in->waits. */
void waits_wake(const struct host *h, struct instance *in, uint8_t kind, struct bytes key, uint64_t index);
