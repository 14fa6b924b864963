/* The hashes that memcached's clients let their users choose from, each 32 bits wide. */
#pragma once

#include "base/bytes.h"

/* By position in KEY_HASHES. */
enum key_hash {
    KEY_HASH_OWN = 0, /* the dialect's */
    KEY_HASH_MD5,
    KEY_HASH_ONE_AT_A_TIME,
    KEY_HASH_CRC,
    KEY_HASH_FNV1_32,
    KEY_HASH_FNV1A_32,
    KEY_HASH_FNV1_64,
    KEY_HASH_FNV1A_64,
    KEY_HASH_JAVA,
};
#define KEY_HASHES "dialect|md5|one-at-a-time|crc|fnv1-32|fnv1a-32|fnv1-64|fnv1a-64|java"

/* utf16: over the text's units as Java's strings have them; else over its bytes, whose type is signed in libmemcached
 * on x86. Not for KEY_HASH_OWN and KEY_HASH_MD5. */
uint32_t key_hash(enum key_hash hash, struct bytes text, bool utf16);
