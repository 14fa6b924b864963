/* See owners.h. To the algorithms of placement/, a slot is a key, and a shard is a node whose name is its number. */
#include "node/shard/owners.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "node/shard/layout.h"
#include "placement/jump.h"
#include "placement/maglev.h"
#include "placement/rendezvous.h"
#include "placement/ring.h"

enum placement { MODULO, RING, JUMP, MAGLEV, RENDEZVOUS, PLACEMENTS };

#define MAGLEV_SIZE 1031 /* the first prime that has an entry for every slot */

const char *owners_name(uint8_t placement) {
    static const char *const names[PLACEMENTS] = {"modulo", "ring", "jump", "maglev", "rendezvous"};
    return names[placement];
}

static void by_ring(uint16_t shards, uint32_t *owners) {
    struct ring ring;
    struct error e;
    char name[8];
    CHECK(!ring_init(&ring, &(struct ring_options){.bits = 64}, &e));
    for (unsigned i = 1; i <= shards; i++) {
        struct ring_member shard = {.name = bytes_of(name, text_format(name, sizeof name, "%u", i)), .weight = 1};
        CHECK(!ring_put(&ring, &shard, 1, &e));
    }
    ring_settle(&ring);
    for (uint64_t slot = 0; slot < KEY_SLOTS; slot++) owners[slot] = ring_owner(&ring, random_mix(slot));
    ring_free(&ring);
}

static uint8_t *table_new(enum placement placement, uint16_t shards) {
    uint32_t owners[MAGLEV_SIZE] = {0}, offsets[SHARDS_MAX], skips[SHARDS_MAX];
    uint64_t names[SHARDS_MAX];
    uint8_t *table = mem_alloc(KEY_SLOTS);
    struct error e;
    for (uint16_t i = 0; i < shards; i++) {
        names[i] = random_mix(i + 1u);
        maglev_preference(names[i], MAGLEV_SIZE, &offsets[i], &skips[i]);
    }
    if (placement == RING) by_ring(shards, owners);
    if (placement == MAGLEV) CHECK(!maglev_fill(offsets, skips, NULL, shards, owners, MAGLEV_SIZE, &e));
    for (uint64_t slot = 0; slot < KEY_SLOTS; slot++) {
        if (placement == JUMP) owners[slot] = jump_bucket(random_mix(slot), shards);
        if (placement == RENDEZVOUS) owners[slot] = rendezvous_pick(random_mix(slot), names, NULL, shards);
        table[slot] = (uint8_t)(owners[slot] + 1);
    }
    return table;
}

const uint8_t *owners_of(uint8_t placement, uint16_t shards) {
    static _Atomic(uint8_t *) tables[PLACEMENTS][SHARDS_MAX + 1];
    if (placement == MODULO) return NULL;
    uint8_t *table = atomic_load(&tables[placement][shards]);
    if (table) return table;
    uint8_t *made = table_new((enum placement)placement, shards);
    if (atomic_compare_exchange_strong(&tables[placement][shards], &table, made)) return made;
    free(made); /* another thread was first */
    return table;
}
