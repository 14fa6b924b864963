#include "base/catalog.h"

#include "base/hash.h"

struct bytes catalog_at(const struct catalog *t, uint32_t number) {
    size_t start = number ? t->ends.at[number - 1] : 0;
    return bytes_of(t->all.data + start, t->ends.at[number] - start);
}

static uint32_t find(const struct catalog *t, struct bytes text, uint64_t hash) {
    for (struct probe p = lookup_probe(&t->places, hash); lookup_next(&p);)
        if (bytes_equal(catalog_at(t, p.place), text)) return p.place;
    return NO_TEXT;
}

uint32_t catalog_find(const struct catalog *t, struct bytes text) {
    return find(t, text, hash_bytes(text.data, text.size, 0));
}

uint32_t catalog_number(struct catalog *t, struct bytes text) {
    uint64_t hash = hash_bytes(text.data, text.size, 0);
    uint32_t known = find(t, text, hash);
    if (known != NO_TEXT) return known;
    lookup_add(&t->places, hash, t->ends.count);
    uint8_t *place = buffer_extend(&t->all, text.size);
    if (text.size) memcpy(place, text.data, text.size);
    return (uint32_t)array_push(&t->ends, t->all.size);
}

uint32_t catalog_pair(struct catalog *t, uint64_t a, uint64_t b) {
    uint64_t pair[] = {a, b};
    return catalog_number(t, bytes_of(pair, sizeof pair));
}

bool catalog_add(struct catalog *t, const void *data, size_t size) {
    size_t next = t->ends.count;
    return catalog_number(t, bytes_of(data, size)) == next;
}

void catalog_free(struct catalog *t) {
    buffer_free(&t->all);
    array_free(&t->ends);
    lookup_free(&t->places);
    *t = (struct catalog){0};
}
