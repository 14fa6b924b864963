/* See hashes.h. Of the variants of FNV with 64 bits both libraries keep the lower 32, which depend on nothing above
 * them. */
#include "placement/hashes.h"

#include "base/check.h"
#include "base/unicode.h"

struct fold {
    enum key_hash hash;
    uint32_t value;
};

static void crc_add(struct fold *f, uint32_t unit) {
    f->value ^= unit & 0xff;
    for (int bit = 0; bit < 8; bit++) f->value = f->value >> 1 ^ (f->value & 1 ? 0xedb88320 : 0);
}

static void fold_add(struct fold *f, uint32_t unit) {
    uint32_t prime = f->hash == KEY_HASH_FNV1_64 || f->hash == KEY_HASH_FNV1A_64 ? 0x1b3 : 0x1000193;
    switch (f->hash) {
    case KEY_HASH_ONE_AT_A_TIME:
        f->value += unit;
        f->value += f->value << 10;
        f->value ^= f->value >> 6;
        return;
    case KEY_HASH_CRC: crc_add(f, unit); return;
    case KEY_HASH_FNV1_32:
    case KEY_HASH_FNV1_64: f->value = f->value * prime ^ unit; return;
    case KEY_HASH_FNV1A_32:
    case KEY_HASH_FNV1A_64: f->value = (f->value ^ unit) * prime; return;
    case KEY_HASH_JAVA: f->value = f->value * 31 + unit; return;
    case KEY_HASH_OWN:
    case KEY_HASH_MD5: break;
    }
    CHECK(false); /* these hashes are not folds over units */
}

static const uint32_t beginnings[] = {
    [KEY_HASH_CRC] = UINT32_MAX,     [KEY_HASH_FNV1_32] = 0x811c9dc5,  [KEY_HASH_FNV1A_32] = 0x811c9dc5,
    [KEY_HASH_FNV1_64] = 0x84222325, [KEY_HASH_FNV1A_64] = 0x84222325, [KEY_HASH_JAVA] = 0,
};

static uint32_t fold_end(const struct fold *f) {
    uint32_t value = f->value;
    if (f->hash == KEY_HASH_CRC) return ~value >> 16 & 0x7fff;
    if (f->hash != KEY_HASH_ONE_AT_A_TIME) return value;
    value += value << 3;
    value ^= value >> 11;
    return value + (value << 15);
}

/* Folds a character as UTF-16 units. A byte that is not valid UTF-8 is folded unchanged. */
static void fold_character(struct fold *f, const uint8_t *p, size_t length) {
    static const uint8_t marks[] = {0, 0, 0xc0, 0xe0, 0xf0};
    uint32_t character = length > 1 ? p[0] ^ marks[length] : p[0];
    for (size_t i = 1; i < length; i++) character = character << 6 | (p[i] & 0x3f);
    if (character > 0xffff) fold_add(f, 0xd7c0 + (character >> 10));
    fold_add(f, character > 0xffff ? 0xdc00 | (character & 0x3ff) : character);
}

uint32_t key_hash(enum key_hash hash, struct bytes text, bool utf16) {
    struct fold f = {hash, beginnings[hash]};
    const uint8_t *p = text.data;
    for (size_t at = 0, length = 1; at < text.size; at += length) {
        if (utf16 && hash != KEY_HASH_CRC) { /* Java too computes the CRC over bytes */
            length = unicode_length(p + at, text.size - at);
            if (!length) length = 1;
            fold_character(&f, p + at, length);
        } else {
            fold_add(&f, (uint32_t)(int8_t)p[at]);
        }
    }
    return fold_end(&f);
}
