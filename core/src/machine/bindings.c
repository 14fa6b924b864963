/* See bindings.h. */
#include "machine/bindings.h"

#include "base/check.h"
#include "machine/command.h"

void bindings_free(struct bindings *b) {
    tree_free(&b->token_of);
    tree_free(&b->by_token);
    tree_free(&b->count_of);
}

void bindings_clone(struct bindings *to, const struct bindings *from) {
    tree_clone(&to->token_of, &from->token_of);
    tree_clone(&to->by_token, &from->by_token);
    tree_clone(&to->count_of, &from->count_of);
}

/* In a tree of numbers, an absent key stands for 0. */
static uint64_t number_get(const struct tree *t, struct bytes key) {
    struct bytes stored;
    uint64_t number = 0;
    if (tree_get(t, key, &stored)) memcpy(&number, stored.data, sizeof number);
    return number;
}

static void number_put(struct tree *t, struct bytes key, uint64_t number) {
    if (number)
        tree_put(t, key, bytes_of(&number, sizeof number));
    else
        tree_delete(t, key);
}

uint64_t bindings_token(const struct bindings *b, struct bytes key) {
    return number_get(&b->token_of, key);
}

uint64_t bindings_count(const struct bindings *b, uint64_t token) {
    return number_get(&b->count_of, bytes_of(&token, sizeof token));
}

bool bindings_first(const struct bindings *b, uint64_t token, struct buffer *key) {
    struct tree_cursor cursor;
    struct bytes lock = bytes_of(&token, sizeof token), found, nothing;
    tree_seek(&b->by_token, lock, &cursor);
    if (!tree_next(&cursor, &found, &nothing) || !key_has_prefix(found, lock)) return false;
    buffer_clear(key);
    buffer_append(key, found.data + lock.size, found.size - lock.size);
    return true;
}

static void index_binding(struct bindings *b, struct bytes key, uint64_t token, bool bound) {
    uint8_t joined[sizeof token + COMMAND_KEY_MAX];
    struct writer w = writer_of(joined, sizeof joined);
    uint64_t count = bindings_count(b, token);
    write_u64(&w, token);
    writer_put(&w, key.data, key.size);
    CHECK(!w.failed);
    if (bound)
        tree_put(&b->by_token, bytes_of(joined, sizeof token + key.size), (struct bytes){0});
    else
        tree_delete(&b->by_token, bytes_of(joined, sizeof token + key.size));
    number_put(&b->count_of, bytes_of(&token, sizeof token), bound ? count + 1 : count - 1);
}

void bindings_set(struct bindings *b, struct bytes key, uint64_t token) {
    uint64_t old = bindings_token(b, key);
    if (old == token) return;
    if (old) index_binding(b, key, old, false);
    if (token) index_binding(b, key, token, true);
    number_put(&b->token_of, key, token);
}
