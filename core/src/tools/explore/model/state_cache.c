/* See state_cache.h. */
#include "tools/explore/model/state_cache.h"

bool state_cache_find(struct state_query *q, const void *key, size_t size) {
    q->entry.key = fingerprint_of(key, size);
    q->has_key = true;
    for (struct probe p = lookup_probe(&q->cache->entries_by, q->entry.key.low); !q->found && lookup_next(&p);) {
        const struct cached_state *entry = &q->cache->entries.at[p.place];
        q->found = entry->node == q->entry.node && entry->noted == q->entry.noted &&
                   fingerprint_same(entry->key, q->entry.key);
        if (q->found) q->entry = *entry;
    }
    return q->found;
}

void state_cache_add(const struct state_query *q) {
    struct state_cache *c = q->cache;
    if (!q->has_key) return;
    lookup_add(&c->entries_by, q->entry.key.low, c->entries.count);
    array_push(&c->entries, q->entry);
}

uint64_t state_cache_memory(const struct state_cache *c) {
    return array_bytes(&c->entries) + c->entries_by.size * sizeof *c->entries_by.slots;
}

void state_cache_free(struct state_cache *c) {
    array_free(&c->entries);
    lookup_free(&c->entries_by);
}
