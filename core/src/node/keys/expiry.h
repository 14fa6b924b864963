/* Locks that expire, the nodes' side. See expiry.c. An instance whose lock table is closed has NULL, which expiry_free,
 * expiry_clone and expiry_fold take.
 *
 * Snapshots do not store the owners of locks, so the owner of a loaded lock is unknown until its next renewal. */
#pragma once

#include "machine/lock_table.h"
#include "node/host.h"

#define EXPIRY_TIMER (LEASES_TIMER + 1)
/* The name of the machine at that level. Logs and snapshots have it. */
#define KV_MANY_KEYS_NAME "kv of a release after 0.6.0"

void expiry_free(struct expiry **x);
struct expiry *expiry_clone(const struct expiry *x);
uint64_t expiry_fold(uint64_t hash, const struct expiry *x);

/* Who holds the lock, as lock_owner says it. Returns the length; 0: this node does not know. */
size_t expiry_owner(const struct expiry *x, uint64_t token, char out[LOCK_OWNER_MAX]);

enum kv_level expiry_level(const struct instance *in);
/* Appends the data of the ENTRY_MACHINE that calls lock_table_open. */
void expiry_opening(enum kv_level level, uint64_t life, uint64_t epoch, struct buffer *out);
/* Applies an ENTRY_MACHINE if it is such an entry. */
bool expiry_opens(struct host *h, struct instance *in, const struct entry *entry);
void expiry_load(struct instance *in); /* the machine's state was replaced */

/* A client's write is about to be proposed: first proposes the level that it needs. False: no client may send it. */
bool expiry_admits(struct host *h, struct instance *in, struct bytes command);

/* These need an open table. Executes a command of the level KV_LOCKS into in->reply. QRT_MORE: it is a write that has passed its fence,
 * and is now entry->data. */
qrt_status expiry_execute(struct host *h, struct instance *in, struct entry *entry);
void expiry_follow(struct host *h, struct instance *in);                          /* call after every input */
void expiry_on_message(const struct host *h, struct instance *in, uint16_t from); /* after the protocol's step */
void expiry_on_timer(struct host *h, struct instance *in);
