/* Caches under leases, the client's side: the answers that it may keep (node/keys/leases.c has the rules). A client without a cache has
 * NULL, which all functions take.
 *
 * Invariants
 *  1. An answer is used for the length of a lease, counted from before its request left.
 *  2. A client drops its copy of a key before it writes that key, and before it releases the lease.
 *  3. An answer is not kept if its call-back has overtaken it. */
#pragma once

#include "machine/command.h"
#include "protocol/caches.h"

#define CACHE_LOOKUP_NS 1000 /* the duration of a lookup, so that virtual time passes while a client only reads */

struct cache;

struct cache *cache_new(const struct cache_config *config); /* NULL without a lease */
void cache_free(struct cache *c);
struct cache *cache_clone(const struct cache *c);
uint64_t cache_fold(uint64_t hash, const struct cache *c);
void cache_clear(struct cache *c);

/* Finds the answer to a read whose lease still lasts. Its data points into the cache until the cache changes. */
bool cache_find(const struct cache *c, const struct buffer *request, int64_t now, struct wire_client_reply *reply);
/* Keeps the answer to a read that began at `asked`, if it came with a lease. */
void cache_keep(struct cache *c, const struct buffer *request, int64_t asked, const struct wire_client_reply *reply);
/* The client is about to send that command. */
void cache_on_command(struct cache *c, const struct command *command);
/* Drops the key, and sends the release. */
void cache_on_call_back(struct cache *c, const struct message *m, struct outbox *out);
