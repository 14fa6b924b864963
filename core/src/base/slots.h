/* The keys of a sharded cluster are spread over slots, by their hash. */
#pragma once

#include "base/bytes.h"
#include "base/hash.h"

#define KEY_SLOTS 1024

static inline uint16_t slot_of_key(struct bytes key) {
    return (uint16_t)(hash_bytes(key.data, key.size, 0) % KEY_SLOTS);
}

struct slot_set {
    uint64_t bits[KEY_SLOTS / 64];
};

static inline void slot_set_add(struct slot_set *s, uint16_t slot) {
    s->bits[slot / 64] |= UINT64_C(1) << slot % 64;
}
static inline bool slot_set_has(const struct slot_set *s, uint16_t slot) {
    return s->bits[slot / 64] >> slot % 64 & 1;
}
/* Removes the slot. False: it was not there. */
static inline bool slot_set_take(struct slot_set *s, uint16_t slot) {
    bool had = slot_set_has(s, slot);
    s->bits[slot / 64] &= ~(UINT64_C(1) << slot % 64);
    return had;
}
/* Returns KEY_SLOTS if the set is empty. */
static inline uint16_t slot_set_first(const struct slot_set *s) {
    for (int i = 0; i < KEY_SLOTS / 64; i++)
        if (s->bits[i]) return (uint16_t)(64 * i + __builtin_ctzll(s->bits[i]));
    return KEY_SLOTS;
}
static inline bool slot_set_any(const struct slot_set *s) {
    return slot_set_first(s) < KEY_SLOTS;
}
