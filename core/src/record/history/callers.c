#include "record/history/callers.h"

#include "base/hash.h"
#include "base/random.h"
#include "record/history/text.h"

struct caller *callers_at(struct callers *c, uint32_t process) {
    uint64_t hash = random_mix(process);
    for (struct probe p = lookup_probe(&c->places, hash); lookup_next(&p);)
        if (c->at[p.place].process == process) return &c->at[p.place];
    lookup_add(&c->places, hash, c->count);
    array_push(c, (struct caller){process, SIZE_MAX, SIZE_MAX, INT64_MIN});
    return array_last(c);
}

static uint64_t name_hash(struct bytes name) {
    return hash_bytes(name.data, name.size, 0);
}

uint32_t callers_named(struct callers *c, struct history *h, struct bytes name) {
    for (size_t i = c->names.count; i < h->names.count; i++) /* names from an earlier parse */
        lookup_add(&c->names, name_hash(h->names.at[i]), i);
    uint64_t hash = name_hash(name);
    for (struct probe p = lookup_probe(&c->names, hash); lookup_next(&p);)
        if (bytes_equal(h->names.at[p.place], name)) return HISTORY_NAMED + p.place;
    if (h->names.count == UINT32_MAX - HISTORY_NAMED) return 0;
    lookup_add(&c->names, hash, h->names.count);
    return HISTORY_NAMED + (uint32_t)array_push(&h->names, history_copy(h, name));
}

uint32_t callers_node(struct callers *c, struct history *h, struct bytes name) {
    bool numbered = name.size > 1 && name.size < 8 && name.data[0] == 'n' && (name.size == 2 || name.data[1] != '0');
    uint32_t number = 0;
    for (uint32_t i = 1; numbered && i < name.size; i++) {
        numbered = text_is_digit((char)name.data[i]);
        number = number * 10 + (name.data[i] & 15u);
    }
    return numbered ? HISTORY_NODE(number) : callers_named(c, h, name);
}

bool caller_is_unnamed(const struct history *h, uint32_t process) {
    if (process < HISTORY_NAMED || process - HISTORY_NAMED >= h->names.count) return false;
    struct bytes name = h->names.at[process - HISTORY_NAMED];
    return name.size > strlen(CALLER_UNNAMED) && !memcmp(name.data, CALLER_UNNAMED, strlen(CALLER_UNNAMED));
}

void callers_free(struct callers *c) {
    array_free(c);
    lookup_free(&c->places);
    lookup_free(&c->names);
    *c = (struct callers){0};
}
