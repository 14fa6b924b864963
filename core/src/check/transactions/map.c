/* See map.h. */
#include "check/transactions/map.h"

#include <stdlib.h>

#include "base/hash.h"
#include "record/history/scans.h"

struct map map_new(size_t keys, const uint64_t *key_hashes) {
    return (struct map){.contents = mem_zero(keys + 1, sizeof(struct content)),
                        .key_hashes = key_hashes,
                        .pair_hashes = mem_zero(keys + 1, sizeof(uint64_t)),
                        .present = mem_zero(keys / 64 + 1, sizeof(uint64_t))};
}

void map_free(struct map *m) {
    free(m->contents);
    free(m->pair_hashes);
    free(m->present);
    array_free(&m->changes);
}

uint32_t map_next(const struct map *m, uint32_t key, uint32_t end) {
    while (key < end && !(m->present[key / 64] >> key % 64)) key = (key | 63) + 1;
    if (key < end) key += (uint32_t)__builtin_ctzll(m->present[key / 64] >> key % 64);
    return key < end ? key : end;
}

uint64_t map_count(const struct map *m, uint32_t key, uint32_t end) {
    uint64_t count = 0;
    for (; key < end; key = (key | 63) + 1) {
        uint64_t bits = m->present[key / 64] >> key % 64;
        count += (uint64_t)__builtin_popcountll(end - key < 64 ? bits << (64 - (end - key)) : bits);
    }
    return count;
}

static uint64_t map_digest(const struct map *m, uint32_t key, uint32_t end) {
    uint64_t hash = 0;
    for (key = map_next(m, key, end); key < end; key++) hash ^= m->pair_hashes[key];
    return hash;
}

static void map_set(struct map *m, uint32_t key, struct content to) {
    struct content *now = &m->contents[key];
    if (now->there) m->fingerprint ^= hash_fold(m->pair_hashes[key], (uint64_t)key << 32 | now->lock);
    if (now->there != to.there) m->present[key / 64] ^= UINT64_C(1) << key % 64;
    *now = to;
    m->pair_hashes[key] = to.there ? scan_pair_hash(m->key_hashes[key], to.hash, to.length) : 0;
    if (now->there) m->fingerprint ^= hash_fold(m->pair_hashes[key], (uint64_t)key << 32 | now->lock);
}

static void map_write(struct map *m, uint32_t key, struct content to) {
    array_push(&m->changes, (struct map_change){key, m->contents[key]});
    map_set(m, key, to);
}

static void map_delete(struct map *m, uint32_t key, uint32_t end) {
    while ((key = map_next(m, key, end)) < end) map_write(m, key, (struct content){0});
}

static struct content content_appended(struct content now, struct content more) {
    if (!now.there) return more;
    struct rolling both = rolling_join(rolling_known(now.hash, now.length), rolling_known(more.hash, more.length));
    return (struct content){both.hash, both.length, now.lock, true};
}

bool map_apply(struct map *m, const struct effect *e) {
    struct content now = m->contents[e->key], c = e->content;
    switch ((enum effect_kind)e->kind) {
    case EXPECTS: return content_same(now, c);
    case EXPECTS_OTHER: return !content_same(now, c);
    case EXPECTS_LENGTH: return now.length == c.length;
    case EXPECTS_COUNT: return map_count(m, e->key, e->end) == c.length;
    case EXPECTS_DIGEST: return map_digest(m, e->key, e->end) == c.hash;
    case IMPOSSIBLE: return false;
    case WRITES: break;
    case SWAPS: c.lock = now.lock; break;
    case APPENDS: c = content_appended(now, c); break;
    case EXPIRES:
        if (now.lock != c.lock) return true;
        break;
    }
    if (c.there)
        map_write(m, e->key, c);
    else
        map_delete(m, e->key, e->end);
    return true;
}

void map_undo(struct map *m, size_t change_count) {
    while (m->changes.count > change_count) {
        const struct map_change *last = &m->changes.at[--m->changes.count];
        map_set(m, last->key, last->before);
    }
}
