/* Finds the distinct sets of replicas of a design, with their shares of the keys, and keys that they hold. */
#include <stdlib.h>
#include <string.h>

#include "base/lookup.h"
#include "base/text.h"
#include "protocol/version_request.h"
#include "tools/availability/design.h"

#define KEYS_OF_EACH 512 /* shard or node, on average */
#define KEYS_LEAST 16384 /* on a ring, whose shares they estimate */

struct bytes key_of_number(uint32_t number, char text[KEY_TEXT_MAX]) {
    return bytes_of(text, text_format(text, KEY_TEXT_MAX, "k%u", (unsigned)number));
}

/* Shards on the same nodes fail together. The keys are those of the first, so that a client follows one leader. */
static void find_shards(struct design *d, const struct shards *s) {
    size_t set_of[SHARDS_MAX + 1] = {};
    bool is_first[SHARDS_MAX + 1] = {};
    char text[KEY_TEXT_MAX];
    d->replicas = s->replicas;
    for (uint16_t group = 1; group <= s->count; group++) {
        struct replica_set set = {};
        size_t *at = &set_of[group];
        shards_members(s, group, set.nodes);
        while (*at < d->sets.count && memcmp(d->sets.at[*at].nodes, set.nodes, sizeof set.nodes) != 0) ++*at;
        is_first[group] = *at == d->sets.count;
        if (is_first[group]) array_push(&d->sets, set);
    }
    for (uint16_t slot = 0; slot < KEY_SLOTS; slot++)
        d->sets.at[set_of[shards_of_slot(s, slot)]].share += 1.0 / KEY_SLOTS;
    for (uint32_t number = 0; number < KEYS_OF_EACH * s->count; number++) {
        uint16_t group = shards_of_slot(s, slot_of_key(key_of_number(number, text)));
        if (is_first[group]) array_push(&d->sets.at[set_of[group]].keys, number);
    }
}

static struct replica_set set_of_key(const struct runtime_config *c, struct bytes key) {
    struct replica_set set = {};
    struct key_quorums k;
    scoped_buffer request = {};
    bool holds[PLACES_MAX + 1] = {};
    size_t place = 0;
    version_request_write(&(struct version_request){VERSION_GET, key}, &request);
    c->protocol->store->quorums(c->protocol_options, (uint16_t)c->options.nodes, bytes_of(request.data, request.size),
                                &k);
    for (; place < k.copies; place++) holds[set.nodes[place] = k.replicas[place]] = true;
    for (uint16_t node = 1; node <= c->options.nodes; node++)
        if (!holds[node]) set.nodes[place++] = node;
    return set;
}

/* The store gives every key the hash 0 if its requests may need all nodes. */
static void find_arcs(struct design *d, const struct runtime_config *c) {
    size_t count = KEYS_LEAST + (size_t)KEYS_OF_EACH * 2 * d->nodes;
    char (*texts)[KEY_TEXT_MAX] = mem_alloc(count * KEY_TEXT_MAX);
    struct bytes *keys = mem_alloc(count * sizeof *keys);
    uint64_t *hashes = mem_alloc(count * sizeof *hashes);
    struct lookup places = {};
    struct key_quorums k;
    keys[0] = key_of_number(0, texts[0]);
    c->protocol->store->needs(c->protocol_options, d->nodes, keys, 1, hashes);
    if (!hashes[0]) count = 0;
    for (uint32_t i = 0; i < count; i++) keys[i] = key_of_number(i, texts[i]);
    c->protocol->store->needs(c->protocol_options, d->nodes, keys, count, hashes);
    c->protocol->store->quorums(c->protocol_options, d->nodes, bytes_text(""), &k);
    if (count) d->replicas = k.copies;
    for (uint32_t i = 0; i < count; i++) {
        size_t at = d->sets.count;
        for (struct probe p = lookup_probe(&places, hashes[i]); at == d->sets.count && lookup_next(&p);)
            if (hashes[d->sets.at[p.place].keys.at[0]] == hashes[i]) at = p.place;
        if (at == d->sets.count) lookup_add(&places, hashes[i], array_push(&d->sets, set_of_key(c, keys[i])));
        array_push(&d->sets.at[at].keys, i);
        d->sets.at[at].share += 1.0 / (double)count;
    }
    lookup_free(&places);
    free(hashes);
    free(keys);
    free(texts);
}

qrt_status design_find_sets(struct design *d, const struct runtime_config *c, struct error *e) {
    struct replica_set all = {.share = 1};
    d->replicas = d->nodes;
    if (c->shards.count) find_shards(d, &c->shards);
    if (c->protocol->store) find_arcs(d, c);
    if (d->replicas > REPLICAS_MAX)
        return error_set(e, QRT_ERANGE,
                         "availability tries every set of failed replicas, so a key has at most %d, not %u: use fewer "
                         "nodes, or shards",
                         REPLICAS_MAX, d->replicas);
    for (uint16_t i = 0; i < d->replicas; i++) all.nodes[i] = i + 1;
    if (!d->sets.count) array_push(&d->sets, all);
    return QRT_OK;
}
