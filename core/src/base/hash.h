/* Hashing: XXH3 (xxHash 0.8). Its result is the same on every machine. It is inlined, except in development builds:
 * they define QRT_HASH_ONCE and compile it once, in hash.c, which saves a third of their compile time. */
#pragma once

#include <limits.h> /* the inlined xxHash includes it, so a name that it takes must fail in every build */
#include <stddef.h>
#include <stdint.h>

/* By default, xxHash 0.8.2 and 0.8.3 read their input through uint64_t pointers. Once inlined, the optimiser may then
 * hash a struct before its fields are written. */
#define XXH_FORCE_MEMORY_ACCESS 0
#ifndef QRT_HASH_ONCE
#define XXH_INLINE_ALL
#endif
#if defined(__GNUC__)
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wswitch-enum"
#endif
#include <xxhash.h>
#if defined(__GNUC__)
#pragma GCC diagnostic pop
#endif

static inline uint64_t hash_bytes(const void *data, size_t size, uint64_t seed) {
    return XXH3_64bits_withSeed(data, size, seed);
}
/* The same function for long inputs, by the widest vectors that this machine is known to have. */
#if defined(__x86_64__) && defined(__GNUC__) && !defined(__clang__)
uint64_t hash_long_avx2(const void *data, size_t size, uint64_t seed);
static inline uint64_t hash_long(const void *data, size_t size, uint64_t seed) {
    if (__builtin_expect(__builtin_cpu_supports("avx2") != 0, 1)) return hash_long_avx2(data, size, seed);
    return hash_bytes(data, size, seed);
}
#else
static inline uint64_t hash_long(const void *data, size_t size, uint64_t seed) {
    return hash_bytes(data, size, seed);
}
#endif
/* Folds one number into a running hash; for fingerprints of scalar fields. */
static inline uint64_t hash_fold(uint64_t hash, uint64_t value) {
    uint64_t x = (hash ^ value) * 0x9fb21c651e98df25u;
    x ^= x >> 35;
    return (x + hash) * 0x9e3779b97f4a7c15u ^ (x >> 28);
}
static inline uint64_t hash_fold_all(uint64_t hash, const uint64_t *values, size_t count) {
    for (size_t i = 0; i < count; i++) hash = hash_fold(hash, values[i]);
    return hash;
}
