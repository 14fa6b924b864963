#include "base/rolling.h"

#define PRIME ((UINT64_C(1) << 61) - 1)
#define BASE UINT64_C(0x0f8a34c1b2e97d53)

static uint64_t multiply(uint64_t a, uint64_t b) {
    unsigned __int128 product = (unsigned __int128)a * b;
    uint64_t sum = ((uint64_t)product & PRIME) + (uint64_t)(product >> 61);
    return sum >= PRIME ? sum - PRIME : sum;
}

static uint64_t plus(uint64_t a, uint64_t b) {
    uint64_t sum = a + b;
    return sum >= PRIME ? sum - PRIME : sum;
}

static uint64_t power_of(uint64_t length) {
    uint64_t power = 1;
    for (uint64_t square = BASE; length; length >>= 1, square = multiply(square, square))
        if (length & 1) power = multiply(power, square);
    return power;
}

struct rolling rolling_known(uint64_t hash, uint64_t length) {
    return (struct rolling){hash, power_of(length), length};
}

/* Hashes a text whose length is a multiple of 16, with one reduction for 16 bytes, because a chain of dependent
 * multiplications is slow. */
static uint64_t hash_blocks(const uint8_t *text, uint32_t size) {
    uint64_t powers[17] = {1}, hash = 0;
    for (int k = 0; k < 16; k++) powers[k + 1] = multiply(powers[k], BASE);
    for (uint32_t i = 0; i < size; i += 16) {
        unsigned __int128 sum = 0;
        for (uint32_t k = 0; k < 16; k++) sum += (unsigned __int128)powers[15 - k] * (text[i + k] + 1u);
        hash = plus(multiply(hash, powers[16]), plus((uint64_t)sum & PRIME, (uint64_t)(sum >> 61)));
    }
    return hash;
}

struct rolling rolling_of(struct bytes text) {
    uint32_t whole = text.size < 64 ? 0 : text.size & ~15u;
    uint64_t hash = whole ? hash_blocks(text.data, whole) : 0;
    for (uint32_t i = whole; i < text.size; i++) hash = plus(multiply(hash, BASE), text.data[i] + 1u);
    return rolling_known(hash, text.size);
}

struct rolling rolling_join(struct rolling first, struct rolling second) {
    return (struct rolling){plus(multiply(first.hash, second.power), second.hash), multiply(first.power, second.power),
                            first.length + second.length};
}
