/* See knowledge.h. */
#include "record/history/knowledge.h"

#include "base/random.h"

struct known_lock *known_lock_find(const struct knowledge *k, uint64_t token) {
    for (struct probe p = lookup_probe(&k->by_token, random_mix(token)); lookup_next(&p);)
        if (k->locks.at[p.place].token == token) return &k->locks.at[p.place];
    return NULL;
}

static struct known_lock *first_with_name(struct knowledge *k, size_t place) {
    uint64_t name = k->locks.at[place].name;
    for (struct probe p = lookup_probe(&k->by_name, random_mix(name)); lookup_next(&p);)
        if (k->locks.at[p.place].name == name) return &k->locks.at[p.place];
    lookup_add(&k->by_name, random_mix(name), place);
    return &k->locks.at[place];
}

struct known_lock *known_lock_hold(struct knowledge *k, uint64_t token, uint64_t name, int64_t until_ns,
                                   uint64_t position) {
    struct known_lock *known = known_lock_find(k, token);
    if (known && until_ns > known->until_ns) known->until_ns = until_ns;
    if (known) return known;
    size_t place = k->locks.count;
    array_push(&k->locks, (struct known_lock){token, name, until_ns, UINT64_MAX, UINT64_MAX, place});
    lookup_add(&k->by_token, random_mix(token), place);
    struct known_lock *first = first_with_name(k, place);
    uint64_t other = k->locks.at[first->latest].token;
    if (other != token) known_lock_end(k, other < token ? other : token, position);
    if (other < token) first->latest = place;
    return &k->locks.at[place];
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
    size_t number = catalog_number(&k->watched, text);
    array_reach(&k->watches, number + 1);
    k->watches.at[number][prefix].waited = true;
    if (prefix) k->prefix_sizes |= UINT64_C(1) << text.size % 64;
}

struct known_watch *known_watch_find(const struct knowledge *k, struct bytes text, bool prefix) {
    if (prefix && !(k->prefix_sizes >> text.size % 64 & 1)) return NULL;
    uint32_t number = catalog_find(&k->watched, text);
    return number != NO_TEXT && k->watches.at[number][prefix].waited ? &k->watches.at[number][prefix] : NULL;
}

struct knowledge knowledge_clone(const struct knowledge *from) {
    struct knowledge k = {.locks.count = from->locks.count, .prefix_sizes = from->prefix_sizes};
    if (!knowledge_memory(from)) return k;
    array_copy(&k.locks, &from->locks);
    lookup_clone(&k.by_token, &from->by_token);
    lookup_clone(&k.by_name, &from->by_name);
    for (uint32_t i = 0; i < from->watched.ends.count; i++) catalog_number(&k.watched, catalog_at(&from->watched, i));
    array_copy(&k.watches, &from->watches);
    return k;
}

void knowledge_free(struct knowledge *k) {
    array_free(&k->locks);
    array_free(&k->watches);
    lookup_free(&k->by_token);
    lookup_free(&k->by_name);
    catalog_free(&k->watched);
    *k = (struct knowledge){0};
}
