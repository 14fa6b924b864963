/* See frontier.h. */
#include "tools/explore/search/frontier.h"

#include <stdlib.h>
#include <string.h>

static uint8_t *put_number(uint8_t *at, uint32_t number) {
    for (; number >= 0x80; number >>= 7) *at++ = (uint8_t)(number | 0x80);
    *at = (uint8_t)number;
    return at + 1;
}

static uint32_t read_number(const uint8_t **at) {
    uint32_t number = 0;
    for (unsigned shift = 0;; shift += 7) {
        uint32_t byte = *(*at)++;
        number |= (byte & 0x7f) << shift;
        if (byte < 0x80) return number;
    }
}

/* The sign of a difference is its lowest bit. */
void frontier_put(struct frontier *f, const uint32_t *state, size_t count) {
    uint8_t *at = put_number(buffer_extend(&f->open, frontier_bytes_max(count)), (uint32_t)count);
    for (size_t i = 0; i < count; i++) {
        uint32_t difference = state[i] - (i ? state[i - 1] : 0);
        at = put_number(at, difference << 1 ^ (0u - (difference >> 31)));
    }
    f->open.size = (size_t)(at - f->open.data);
    if (++f->open_count == BLOCK_STATES) frontier_close(f);
}

const uint8_t *frontier_read(const uint8_t *at, struct words *state) {
    size_t count = state->count = read_number(&at);
    state->at = mem_grow(state->at, &state->capacity, count, sizeof *state->at);
    uint32_t word = 0;
    for (size_t i = 0; i < count; i++) {
        uint32_t number = read_number(&at);
        state->at[i] = word += number >> 1 ^ (0u - (number & 1));
    }
    return at;
}

void frontier_close(struct frontier *f) {
    if (!f->open_count) return;
    struct block *b = mem_alloc(sizeof *b + f->open.size);
    *b = (struct block){.count = f->open_count, .size = (uint32_t)f->open.size};
    memcpy(b->bytes, f->open.data, b->size);
    *(f->first ? &f->last->next : &f->first) = b;
    f->last = b;
    f->blocks++;
    f->memory += sizeof *b + b->size;
    f->open_count = 0;
    buffer_clear(&f->open);
}

void frontier_drop(struct frontier *f) {
    struct block *b = f->first;
    f->first = b->next;
    f->blocks--;
    f->memory -= sizeof *b + b->size;
    free(b);
}

void frontier_free(struct frontier *f) {
    while (f->first) frontier_drop(f);
    buffer_free(&f->open);
}
