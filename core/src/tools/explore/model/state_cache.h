/* Most steps of a user's node lead to a state that it has had before, and a binding needs long to write a state as
 * canonical text. So the binding first offers a key (qrt_reply_known), and this cache maps the key to its state. Like
 * the set of visited states, it keeps only fingerprints. Zero-initialise, then use. */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "tools/explore/model/judge.h"

struct cached_state {
    struct fingerprint key;
    uint64_t order; /* as in struct input_log */
    uint32_t state;
    uint16_t node;
    uint8_t noted; /* script_noted, which the binding's key lacks */
};

struct state_cache {
    ARRAY(struct cached_state) entries;
    struct lookup entries_by;
};

struct state_query { /* for one node after one step; set `cache`, `entry.node` and `entry.noted` */
    struct state_cache *cache;
    struct cached_state entry;
    bool has_key, found;
    bool unordered; /* see qrt_reply_unordered */
};

/* Notes the key in the query. If the cache has it, fills in the entry and returns true. */
bool state_cache_find(struct state_query *q, const void *key, size_t size);
/* Adds the query's entry, if the binding has offered a key. */
void state_cache_add(const struct state_query *q);
uint64_t state_cache_memory(const struct state_cache *c);
void state_cache_free(struct state_cache *c);
