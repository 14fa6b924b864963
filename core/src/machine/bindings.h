/* Which keys are bound to which locks. A lock is named by its token; the token 0 stands for no lock. */
#pragma once

#include "machine/tree.h"

struct bindings {         /* zeroed: empty */
    struct tree token_of; /* key -> u64 token; the other trees follow from it */
    struct tree by_token; /* u64 token, key -> nothing */
    struct tree count_of; /* u64 token -> u64 number of its keys */
};

void bindings_free(struct bindings *b);
void bindings_clone(struct bindings *to, const struct bindings *from);

uint64_t bindings_token(const struct bindings *b, struct bytes key);
uint64_t bindings_count(const struct bindings *b, uint64_t token);
/* Replaces the buffer's content with the lock's least key. False: the lock has no key. */
bool bindings_first(const struct bindings *b, uint64_t token, struct buffer *key);
/* Replaces the key's binding. The key must not point into the bindings. */
void bindings_set(struct bindings *b, struct bytes key, uint64_t token);
