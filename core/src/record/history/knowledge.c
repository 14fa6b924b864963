/* See knowledge.h. */
#include "record/history/knowledge.h"

#include <stdlib.h>

#include "base/random.h"

struct known_lock *known_lock_find(const struct knowledge *k, uint64_t token) {
    for (struct probe p = lookup_probe(&k->by_token, random_mix(token)); lookup_next(&p);)
        if (k->locks[p.place].token == token) return &k->locks[p.place];
    return NULL;
}

static struct known_lock *first_with_name(struct knowledge *k, size_t place) {
    uint64_t name = k->locks[place].name;
    for (struct probe p = lookup_probe(&k->by_name, random_mix(name)); lookup_next(&p);)
        if (k->locks[p.place].name == name) return &k->locks[p.place];
    lookup_add(&k->by_name, random_mix(name), place);
    return &k->locks[place];
}

struct known_lock *known_lock_hold(struct knowledge *k, uint64_t token, uint64_t name, int64_t until_ns,
                                   uint64_t position) {
    struct known_lock *known = known_lock_find(k, token);
    if (known && until_ns > known->until_ns) known->until_ns = until_ns;
    if (known) return known;
    size_t place = k->lock_count++;
    k->locks = mem_grow(k->locks, &k->lock_capacity, k->lock_count, sizeof *k->locks);
    k->locks[place] = (struct known_lock){token, name, until_ns, UINT64_MAX, UINT64_MAX, place};
    lookup_add(&k->by_token, random_mix(token), place);
    struct known_lock *first = first_with_name(k, place);
    uint64_t other = k->locks[first->latest].token;
    if (other != token) known_lock_end(k, other < token ? other : token, position);
    if (other < token) first->latest = place;
    return &k->locks[place];
}

void known_lock_release(struct knowledge *k, uint64_t token, uint64_t position) {
    struct known_lock *known = known_lock_find(k, token);
    if (known && position < known->released) known->released = position;
}

void known_lock_end(struct knowledge *k, uint64_t token, uint64_t position) {
    struct known_lock *known = known_lock_find(k, token);
    if (known && position < known->ended) known->ended = position;
}

void known_watch_add(struct knowledge *k, struct bytes text, bool prefix) {
    size_t count = k->watched.count, number = catalog_number(&k->watched, text);
    k->watches = mem_grow(k->watches, &k->watch_capacity, k->watched.count, sizeof *k->watches);
    if (number == count) memset(k->watches[number], 0, sizeof *k->watches);
    k->watches[number][prefix].waited = true;
    if (prefix) k->prefix_sizes |= UINT64_C(1) << text.size % 64;
}

struct known_watch *known_watch_find(const struct knowledge *k, struct bytes text, bool prefix) {
    if (prefix && !(k->prefix_sizes >> text.size % 64 & 1)) return NULL;
    uint32_t number = catalog_find(&k->watched, text);
    return number != NO_TEXT && k->watches[number][prefix].waited ? &k->watches[number][prefix] : NULL;
}

struct knowledge knowledge_clone(const struct knowledge *from) {
    struct knowledge k = {.lock_count = from->lock_count, .prefix_sizes = from->prefix_sizes};
    if (!knowledge_memory(from)) return k;
    k.locks = mem_copy_array(from->locks, from->lock_count, &k.lock_capacity, sizeof *k.locks);
    lookup_clone(&k.by_token, &from->by_token);
    lookup_clone(&k.by_name, &from->by_name);
    for (uint32_t i = 0; i < from->watched.count; i++) catalog_number(&k.watched, catalog_at(&from->watched, i));
    k.watches = mem_copy_array(from->watches, from->watched.count, &k.watch_capacity, sizeof *k.watches);
    return k;
}

void knowledge_free(struct knowledge *k) {
    free(k->locks);
    free(k->watches);
    lookup_free(&k->by_token);
    lookup_free(&k->by_name);
    catalog_free(&k->watched);
    *k = (struct knowledge){0};
}
