/* See noted.h. There are two generations. When the young one is full, it replaces the old one. */
#include "user/noted.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/cbor.h"
#include "base/hash.h"
#include "base/lookup.h"
#include "base/os/os.h"
#include "base/unicode.h"

#define NOTED_BYTES 100

struct noted_value {
    uint64_t hash;
    uint8_t size;
    bool encoded, worded; /* worded: it was too long to keep, so `data` has its words */
    uint8_t data[NOTED_BYTES];
};

struct noted_generation {
    ARRAY(struct noted_value);
    struct lookup places;
};

struct noted {
    os_mutex mutex;
    struct noted_generation young, old;
};

static void generation_free(struct noted_generation *g) {
    array_free(g);
    lookup_free(&g->places);
}

static const struct noted_value *generation_find(const struct noted_generation *g, uint64_t hash) {
    for (struct probe p = lookup_probe(&g->places, hash); lookup_next(&p);)
        if (g->at[p.place].hash == hash) return &g->at[p.place];
    return NULL;
}

void noted_word(struct bytes value, bool encoded, struct buffer *out) {
    if (encoded) return cbor_print_brief(value, out);
    buffer_printf(out, "\"");
    unicode_brief(out, value, NOTED_BYTES, '"');
    buffer_printf(out, "\"");
}

static void generation_add(struct noted_generation *g, uint64_t hash, struct bytes value, bool encoded) {
    struct noted_value v = {hash, .encoded = encoded, .worded = value.size > NOTED_BYTES};
    scoped_buffer words = {};
    if (v.worded) {
        noted_word(value, encoded, &words);
        value = bytes_of(words.data, unicode_cut(bytes_of(words.data, words.size), NOTED_BYTES));
    }
    v.size = (uint8_t)value.size;
    if (v.size) memcpy(v.data, value.data, v.size);
    lookup_add(&g->places, hash, g->count);
    array_push(g, v);
}

struct noted *noted_new(void) {
    struct noted *n = mem_zero(1, sizeof *n);
    os_mutex_init(&n->mutex);
    return n;
}

void noted_free(struct noted *n) {
    generation_free(&n->young);
    generation_free(&n->old);
    os_mutex_free(&n->mutex);
    free(n);
}

void noted_add(struct noted *n, struct bytes value, bool encoded) {
    noted_add_as(n, hash_bytes(value.data, value.size, 0), value, encoded);
}

void noted_add_as(struct noted *n, uint64_t hash, struct bytes value, bool encoded) {
    os_lock(&n->mutex);
    if (n->young.count == NOTED_KEPT) {
        generation_free(&n->old);
        n->old = n->young;
        n->young = (struct noted_generation){0};
    }
    if (!generation_find(&n->young, hash)) generation_add(&n->young, hash, value, encoded);
    os_unlock(&n->mutex);
}

bool noted_say(struct noted *n, uint64_t hash, struct buffer *out) {
    if (!n) return false;
    os_lock(&n->mutex);
    const struct noted_value *v = generation_find(&n->young, hash);
    if (!v) v = generation_find(&n->old, hash);
    if (v && v->worded) /* long values may begin alike */
        buffer_printf(out, "%.*s... (hash %08x)", (int)v->size, (const char *)v->data, (unsigned)(hash >> 32));
    else if (v)
        noted_word(bytes_of(v->data, v->size), v->encoded, out);
    os_unlock(&n->mutex);
    return v != NULL;
}
