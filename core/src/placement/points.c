/* The positions of nodes and keys in each dialect. Dialects of other projects follow their code exactly, floating-point
 * rounding included:
 *   libketama      floor(share * 40 * servers) digests of "host:port-i", each giving four little-endian words
 *   libmemcached   the same number by way of 160 / 4, and the default port 11211 is left off the name
 *   spymemcached   as libmemcached, the port always written; 40 digests a node when the weights are even
 *   nginx          CRC32 of host, a zero byte, port and the point before (4 bytes, little-endian; zeros before the
 *                  first)
 * libmemcached-ketama and libmemcached-unweighted take one hash of each of 100 names like those of libmemcached.
 *
 * The option `hash` applies to keys. If nodes have no weights, these clients place the nodes by it too. A 32-bit
 * position is stored in the upper half of the 64 bits. */
#include <stdio.h>
#include <zlib.h>

#include "base/check.h"
#include "base/hash.h"
#include "placement/md5.h"
#include "placement/ring.h"

/* Word w (0..3) of a digest, read as ketama reads it. */
static uint64_t digest_word(const uint8_t *digest, int w) {
    const uint8_t *d = digest + 4 * w;
    uint32_t word = (uint32_t)d[3] << 24 | (uint32_t)d[2] << 16 | (uint32_t)d[1] << 8 | d[0];
    return (uint64_t)word << 32;
}

/* The first 64 bits of a digest as a number, most significant byte first. */
static uint64_t digest_head(const uint8_t *digest) {
    uint64_t head = 0;
    for (int i = 0; i < 8; i++) head = head << 8 | digest[i];
    return head;
}

static uint64_t precision_mask(const struct ring *r) {
    return r->options.bits >= 64 ? UINT64_MAX : ~(UINT64_MAX >> r->options.bits);
}

static bool dialect_is_even(int32_t dialect) {
    return dialect == RING_LIBMEMCACHED_EVEN || dialect == RING_LIBMEMCACHED_KETAMA;
}

bool ring_weights_relative(const struct ring *r) {
    return ring_is_ketama(r->options.dialect) && !dialect_is_even(r->options.dialect);
}

enum key_hash ring_hash_used(const struct ring_options *o) {
    if (o->hash) return (enum key_hash)o->hash;
    if (!ring_is_ketama(o->dialect)) return KEY_HASH_OWN;
    return o->dialect == RING_LIBMEMCACHED_KETAMA ? KEY_HASH_ONE_AT_A_TIME : KEY_HASH_MD5;
}

/* The position of a text in the ketama dialects. */
static uint64_t ketama_hash(const struct ring *r, struct bytes text) {
    uint8_t digest[MD5_DIGEST_SIZE];
    enum key_hash hash = ring_hash_used(&r->options);
    if (hash != KEY_HASH_MD5) return (uint64_t)key_hash(hash, text, r->options.dialect == RING_SPYMEMCACHED) << 32;
    md5_of(text.data, text.size, digest);
    return digest_word(digest, 0);
}

/* Digests of a node in the weighted ketamas; the float arithmetic matches those libraries. */
static size_t ketama_digests(int32_t dialect, double weight, double total, uint32_t nodes) {
    if (dialect == RING_SPYMEMCACHED && weight * (double)nodes == total) return 40; /* even weights: no floats */
    float share = (float)weight / (float)total;
    if (dialect == RING_LIBKETAMA) return (size_t)(float)((double)share * 40.0 * (double)(float)nodes);
    float quarter = share * 160.0f / 4.0f * (float)nodes;
    return (size_t)(float)((double)quarter + 0.0000000001);
}

size_t ring_points_of(const struct ring *r, double weight, double total_weight, size_t nodes) {
    if (ring_weights_relative(r)) return 4 * ketama_digests(r->options.dialect, weight, total_weight, (uint32_t)nodes);
    double own = r->options.dialect == RING_MD5_INDEX || dialect_is_even(r->options.dialect) ? 100 : 160;
    if (r->options.vnodes) own = (double)r->options.vnodes;
    double points = own * weight + 0.5;
    if (points >= RING_POINTS_MAX + 1.0) return RING_POINTS_MAX + 1;
    return points < 1 ? 1 : (size_t)points;
}

static void point_append(struct ring *r, uint32_t slot, uint64_t position) {
    array_push(&r->points, (struct ring_point){position & precision_mask(r), slot});
}

static void append_xxh3(struct ring *r, uint32_t slot, size_t count) {
    const char *name = r->nodes.at[slot].name;
    size_t length = strlen(name);
    for (size_t i = 0; i < count; i++) point_append(r, slot, hash_bytes(name, length, i));
}

static void append_xxh3_twice(struct ring *r, uint32_t slot, size_t count) {
    const char *name = r->nodes.at[slot].name;
    uint64_t seed = hash_bytes(name, strlen(name), 0);
    for (uint64_t i = 0; i < count; i++) point_append(r, slot, hash_bytes(&i, sizeof i, seed));
}

static void append_md5(struct ring *r, uint32_t slot, size_t count) {
    uint8_t digest[MD5_DIGEST_SIZE];
    char text[RING_NAME_MAX + 32];
    for (size_t i = 0; i < count; i++) {
        int length = snprintf(text, sizeof text, "%s%zu", r->nodes.at[slot].name, i);
        md5_of(text, (size_t)length, digest);
        point_append(r, slot, digest_head(digest));
    }
}

/* libmemcached writes no port where it is memcached's own. */
static int ketama_name_length(const struct ring *r, const char *name) {
    static const char port[] = ":11211";
    size_t length = strlen(name), tail = sizeof port - 1;
    bool drops = r->options.dialect == RING_LIBMEMCACHED || dialect_is_even(r->options.dialect);
    if (drops && length > tail && !strcmp(name + length - tail, port)) length -= tail;
    return (int)length;
}

/* words: points of one name, the words of its MD5 digest; 1: its hash. */
static void append_ketama(struct ring *r, uint32_t slot, size_t names, int words) {
    const char *name = r->nodes.at[slot].name;
    int length = ketama_name_length(r, name);
    uint8_t digest[MD5_DIGEST_SIZE];
    char text[RING_NAME_MAX + 32];
    for (size_t i = 0; i < names; i++) {
        int size = snprintf(text, sizeof text, "%.*s-%zu", length, name, i);
        if (words == 1) point_append(r, slot, ketama_hash(r, bytes_of(text, (size_t)size)));
        if (words == 1) continue;
        md5_of(text, (size_t)size, digest);
        for (int w = 0; w < words; w++) point_append(r, slot, digest_word(digest, w));
    }
}

static uint32_t crc_add_text(uint32_t crc, struct bytes text) {
    return text.size ? (uint32_t)crc32(crc, text.data, text.size) : crc;
}

/* As ngx_http_upstream_hash_module.c: the port is the digits after the last colon; unix:/path has no port. */
static void append_nginx(struct ring *r, uint32_t slot, size_t count) {
    const char *name = r->nodes.at[slot].name, *colon = strrchr(name, ':');
    struct bytes host = bytes_text(name), port = {0};
    if (!strncmp(name, "unix:", 5)) {
        host = bytes_text(name + 5);
    } else if (colon && colon[1 + strspn(colon + 1, "0123456789")] == 0) {
        host = bytes_of(name, (size_t)(colon - name));
        port = bytes_text(colon + 1);
    }
    uint32_t begun = crc_add_text(crc_add_text(crc_add_text(0, host), bytes_of("", 1)), port), point = 0;
    for (size_t i = 0; i < count; i++) {
        const uint8_t before[] = {(uint8_t)point, (uint8_t)(point >> 8), (uint8_t)(point >> 16),
                                  (uint8_t)(point >> 24)};
        point = crc_add_text(begun, bytes_of(before, sizeof before));
        point_append(r, slot, (uint64_t)point << 32);
    }
}

/* Spymemcached places nodes without weights by the keys' hash, unless that is MD5. */
static bool spy_hashes(const struct ring *r, uint32_t slot, double total_weight) {
    bool even = r->nodes.at[slot].weight * (double)r->by_name.count == total_weight;
    return even && ring_hash_used(&r->options) != KEY_HASH_MD5;
}

void ring_append_points(struct ring *r, uint32_t slot, double total_weight) {
    size_t points = ring_points_of(r, r->nodes.at[slot].weight, total_weight, r->by_name.count);
    switch ((enum ring_dialect)r->options.dialect) {
    case RING_XXH3: append_xxh3(r, slot, points); return;
    case RING_XXH3_TWICE: append_xxh3_twice(r, slot, points); return;
    case RING_MD5_INDEX: append_md5(r, slot, points); return;
    case RING_NGINX: append_nginx(r, slot, points); return;
    case RING_LIBMEMCACHED_EVEN:
    case RING_LIBMEMCACHED_KETAMA: append_ketama(r, slot, points, 1); return;
    case RING_SPYMEMCACHED:
        if (spy_hashes(r, slot, total_weight)) {
            append_ketama(r, slot, points, 1);
            return;
        }
        /* fall through */
    case RING_LIBMEMCACHED:
    case RING_LIBKETAMA: append_ketama(r, slot, points / 4, 4); return;
    }
    CHECK(false); /* every dialect has its points */
}

/* The hash of a key in the dialects that do not use XXH3. */
static uint64_t foreign_hash(const struct ring *r, struct bytes key) {
    if (ring_is_ketama(r->options.dialect)) return ketama_hash(r, key);
    if (r->options.dialect == RING_NGINX) return (uint64_t)crc_add_text(0, key) << 32;
    uint8_t digest[MD5_DIGEST_SIZE];
    md5_of(key.data, key.size, digest);
    return digest_head(digest);
}

uint64_t ring_hash_text(const struct ring *r, struct bytes key) {
    uint64_t hash = ring_is_xxh3(r->options.dialect) ? hash_bytes(key.data, key.size, 0) : foreign_hash(r, key);
    return hash & precision_mask(r);
}

uint64_t ring_hash_number(const struct ring *r, uint64_t key) {
    if (ring_is_xxh3(r->options.dialect)) return hash_bytes(&key, sizeof key, 0) & precision_mask(r);
    char text[24];
    int length = snprintf(text, sizeof text, "%llu", (unsigned long long)key);
    return foreign_hash(r, bytes_of(text, (size_t)length)) & precision_mask(r);
}
