/* A polynomial hash of bytes (Karp and Rabin 1987), modulo 2^61 - 1: the hash of a concatenation can be computed from
 * the hashes of its parts. */
#pragma once

#include "base/bytes.h"

struct rolling {
    uint64_t hash, power, length; /* power: the base to the length */
};

struct rolling rolling_of(struct bytes text);
struct rolling rolling_join(struct rolling first, struct rolling second);
/* For a text of which only the hash and the length are known. */
struct rolling rolling_known(uint64_t hash, uint64_t length);
