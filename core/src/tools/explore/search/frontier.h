/* The states whose steps a search has still to try, first in, first out, in blocks of a few states.
 *
 *   a state in a block   | number of words | each word, as its difference from the word before it |
 *
 * A number takes a byte for each 7 bits. The messages of a state are ascending, so most of them take one byte. A block
 * is freed when its states are done. Zero-initialise, then use. */
#pragma once

#include "tools/explore/model/system.h"

#define BLOCK_STATES 64u

struct block {
    struct block *next;
    uint32_t count, size; /* states, bytes */
    uint8_t bytes[];
};

struct frontier {
    struct block *first, *last;
    size_t blocks;
    struct buffer open; /* the states that are in no block yet */
    uint32_t open_count;
    uint64_t memory; /* bytes of the blocks */
};

/* What a state of that many words takes at most. */
static inline size_t frontier_bytes_max(size_t count) {
    return (count + 1) * 5;
}

void frontier_put(struct frontier *f, const uint32_t *state, size_t count);
/* Makes a block of the states that are in none yet. */
void frontier_close(struct frontier *f);
/* Frees the first block. */
void frontier_drop(struct frontier *f);
void frontier_free(struct frontier *f);
/* Reads the state at that byte of a block, and returns where the next one begins. */
const uint8_t *frontier_read(const uint8_t *at, struct words *state);
