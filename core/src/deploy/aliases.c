/* See aliases.h. */
#include "deploy/aliases.h"

#include <stdlib.h>
#include <string.h>

#include "quorate.h"

#define ALIAS_JUMP_MAX (UINT64_C(1) << 40) /* between two numbers of a client, so that it cannot use them all up */

static void alias_unlink(struct aliases *t, struct alias *a) {
    *(a->older ? &a->older->newer : &t->in[a->state].oldest) = a->newer;
    *(a->newer ? &a->newer->older : &t->in[a->state].newest) = a->older;
    t->in[a->state].count--;
}

static void alias_link(struct aliases *t, struct alias *a, enum alias_state state, int64_t now) {
    a->state = state;
    a->since = now;
    a->older = t->in[state].newest;
    a->newer = NULL;
    *(a->older ? &a->older->newer : &t->in[state].oldest) = a;
    t->in[state].newest = a;
    t->in[state].count++;
}

void aliases_set_state(struct aliases *t, struct alias *a, enum alias_state state, int64_t now) {
    alias_unlink(t, a);
    alias_link(t, a, state, now);
}

static struct alias *oldest_before(const struct aliases *t, enum alias_state state, int64_t time) {
    struct alias *a = t->in[state].oldest;
    return a && a->since < time ? a : NULL;
}

static void aliases_expire(struct aliases *t, int64_t now) {
    struct alias *a;
    while ((a = oldest_before(t, ALIAS_OPENING, now - ALIAS_OPENING_NS)))
        aliases_set_state(t, a, a->last.pending ? ALIAS_ASKING : ALIAS_IDLE, now);
    while ((a = oldest_before(t, ALIAS_ASKING, now - ALIAS_SILENT_NS))) aliases_set_state(t, a, ALIAS_IDLE, now);
    while ((a = oldest_before(t, ALIAS_PARKED, now - ALIAS_SILENT_NS))) aliases_set_state(t, a, ALIAS_IDLE, now);
}

static struct alias *aliases_add(struct aliases *t, int64_t now) {
    struct alias *a = mem_zero(1, sizeof *a);
    array_push(t, a);
    a->id = (uint16_t)(QRT_CLIENT + t->count);
    a->numbers[0].high = t->first;
    a->numbers[1].high = UINT64_C(1) << 63;
    alias_link(t, a, ALIAS_IDLE, now);
    return a;
}

/* An alias without a client. The table grows rather than forget a client that may still resend, or expect the answer to
 * a renewal. A request that has long been pending may still be answered too. */
static struct alias *aliases_vacate(struct aliases *t, int64_t now) {
    struct alias *a = t->in[ALIAS_IDLE].oldest;
    if (t->count < t->limit && (!oldest_before(t, ALIAS_IDLE, now - ALIAS_SILENT_NS) || a->last.pending))
        return aliases_add(t, now);
    if (!a) return NULL;
    tree_delete(&t->by_key, bytes_of(a->key.data, a->key.size));
    buffer_clear(&a->key);
    buffer_free(&a->last.answer);
    a->last = (struct last_request){0};
    return a;
}

struct alias *aliases_take(struct aliases *t, struct bytes route, uint16_t client, int64_t now) {
    uint8_t text[sizeof client + UINT8_MAX];
    memcpy(text, &client, sizeof client);
    memcpy(text + sizeof client, route.data, route.size);
    struct bytes key = bytes_of(text, sizeof client + route.size), found;
    struct alias *a;
    aliases_expire(t, now);
    if (tree_get(&t->by_key, key, &found)) {
        struct reader id = reader_of(found);
        a = t->at[read_u16(&id) - QRT_CLIENT - 1];
    } else {
        if (!(a = aliases_vacate(t, now))) return NULL;
        a->client = client;
        for (int i = 0; i < 2; i++) a->numbers[i].low = a->numbers[i].high + 1;
        buffer_append(&a->key, key.data, key.size);
        tree_put(&t->by_key, key, bytes_of(&a->id, sizeof a->id));
    }
    aliases_set_state(t, a, a->state, now);
    return a;
}

struct alias *aliases_find(const struct aliases *t, uint16_t id, uint64_t number) {
    if (id <= QRT_CLIENT || (size_t)(id - QRT_CLIENT) > t->count) return NULL;
    struct alias *a = t->at[id - QRT_CLIENT - 1];
    const struct alias_numbers *n = &a->numbers[number >> 63];
    return number >= n->low && number <= n->high ? a : NULL;
}

void aliases_free(struct aliases *t) {
    for (size_t i = 0; i < t->count; i++) {
        buffer_free(&t->at[i]->key);
        buffer_free(&t->at[i]->last.answer);
        free(t->at[i]);
    }
    array_free(t);
    tree_free(&t->by_key);
}

/* A number that does not continue the client's range begins a new range. */
uint64_t alias_number_in(struct alias *a, uint64_t own) {
    struct alias_numbers *n = &a->numbers[own >> 63];
    uint64_t number = own + n->shift;
    if (n->low > n->high || number < n->low || number > n->high + ALIAS_JUMP_MAX) {
        number = n->low = n->high + 1;
        n->shift = number - own;
    }
    if (number > n->high) n->high = number;
    return number;
}

uint64_t alias_number_out(const struct alias *a, uint64_t number) {
    return number - a->numbers[number >> 63].shift;
}

struct bytes alias_route(const struct alias *a) {
    return bytes_of(a->key.data + sizeof a->client, a->key.size - sizeof a->client);
}
