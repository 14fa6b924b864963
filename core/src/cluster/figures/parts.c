/* See parts.h. */
#include "cluster/figures/parts.h"

#include "base/hash.h"

/* A transaction stands for one key of its shard. A new key is in part 0 until it is moved. */
static struct key_home *home_of(struct parts *p, const struct history_operation *op, bool *is_new) {
    uint64_t hash = op->key.size ? hash_bytes(op->key.data, op->key.size, 0) : op->group;
    *is_new = false;
    for (struct probe at = lookup_probe(&p->places, hash); lookup_next(&at);)
        if (p->homes.at[at.place].hash == hash) return &p->homes.at[at.place];
    *is_new = true;
    p->keys[0]++;
    lookup_add(&p->places, hash, p->homes.count);
    array_push(&p->homes, (struct key_home){hash});
    return array_last(&p->homes);
}

static void move_key(struct parts *p, struct key_home *home, uint8_t part) {
    p->keys[home->part]--;
    p->keys[home->part = part]++;
}

/* A key is in the shard that its latest operation has asked. */
static void look_at_shards(struct parts *p, const struct history *h) {
    array_reach(&p->of, h->count);
    for (size_t i = p->settled; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        bool is_new, ended = op->outcome != HISTORY_PENDING;
        p->of.at[i] = op->group;
        p->settled += i == p->settled && (ended || op->watches);
        if (op->watches || !op->group || (!op->key.size && !ended)) continue;
        struct key_home *home = home_of(p, op, &is_new);
        if (home->operation > i) continue;
        home->operation = i;
        move_key(p, home, op->group);
    }
}

static uint8_t part_of_set(struct parts *p, uint64_t set) {
    for (size_t i = 0; i < p->sets.count; i++)
        if (p->sets.at[i] == set) return (uint8_t)i;
    return (uint8_t)(p->sets.count < PARTS ? array_push(&p->sets, set) : set % PARTS);
}

/* The store makes its ring once for all new keys. */
static void look_at_ring(struct parts *p, const struct history *h, const struct runtime_config *config) {
    ARRAY(struct bytes) keys = {};
    size_t first = p->homes.count;
    bool is_new;
    for (size_t i = p->of.count; i < h->count; i++) {
        home_of(p, &h->operations[i], &is_new);
        if (is_new) array_push(&keys, h->operations[i].key);
    }
    uint64_t *sets = mem_zero(keys.count + 1, sizeof *sets);
    if (keys.count)
        config->protocol->store->needs(config->protocol_options, (uint16_t)config->options.nodes, keys.at, keys.count,
                                       sets);
    for (size_t i = 0; i < keys.count; i++) move_key(p, &p->homes.at[first + i], part_of_set(p, sets[i]));
    while (p->of.count < h->count) {
        uint8_t part = home_of(p, &h->operations[p->of.count], &is_new)->part;
        array_push(&p->of, part);
    }
    free(sets);
    array_free(&keys);
}

void parts_look(struct parts *p, const struct history *h, const struct runtime_config *config) {
    if (config->shards.count) look_at_shards(p, h);
    if (config->protocol->store) look_at_ring(p, h, config);
}

double parts_share(const struct parts *p, size_t part) {
    return p->homes.count ? (double)p->keys[part] / (double)p->homes.count : 1;
}

void parts_clone(struct parts *to, const struct parts *from) {
    *to = *from;
    array_copy(&to->of, &from->of);
    array_copy(&to->homes, &from->homes);
    array_copy(&to->sets, &from->sets);
    lookup_clone(&to->places, &from->places);
}

void parts_free(struct parts *p) {
    array_free(&p->of);
    array_free(&p->homes);
    array_free(&p->sets);
    lookup_free(&p->places);
}
