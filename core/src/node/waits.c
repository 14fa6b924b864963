/* Waiting for a change, the node's side. Nothing here is stored or replicated.
 *
 *   client                         leader
 *     | -- wait k, since 7 -------> |  confirms the read, as any other; k is unchanged
 *     | <- parked, at index 9 ----- |
 *     | -- wait k, since 9 -------> |  a second later: so the client notices a node that is down or cut off
 *     | <- parked, at index 9 ----- |
 *     | <- woken ------------------ |  it has applied a write to k
 *     | -- wait k, since 9 -------> |
 *     | <- the value, at index 10 - |
 *
 * Invariants
 *  1. `changes` has every change after the index `known_after`. For an earlier index the node cannot tell, and answers
 *     with the value. So a restart, a snapshot or a full ring may wake a client, and never lets it sleep.
 *  2. Only speed depends on parked requests. A client that is not woken learns of the change when it asks again. */
#include "node/waits.h"

#include <stdlib.h>
#include <string.h>

#include "components/machine/lock_table.h"
#include "protocol/coordination.h"

#define CHANGES_MAX 8192u
#define PARKED_MAX 65536u                    /* beyond them, clients are not woken */
#define PARKED_MAX_NS INT64_C(3600000000000) /* the longest time that a request stays parked */
#define SWEEP_NS INT64_C(10000000000)

struct key_change {
    uint64_t key, index; /* key: its hash */
};

struct parked_wait {
    uint64_t number;
    int64_t until;
};

struct waits {
    uint64_t known_after;
    struct key_change *changes; /* a ring */
    size_t capacity;
    uint64_t count;     /* of all changes so far */
    struct tree parked; /* u8 kind, u32 size, key, u16 client -> struct parked_wait */
    int64_t swept;
};

void waits_free(struct waits **w) {
    if (!*w) return;
    tree_free(&(*w)->parked);
    free((*w)->changes);
    free(*w);
    *w = NULL;
}

struct waits *waits_clone(const struct waits *w) {
    if (!w) return NULL;
    struct waits *to = mem_copy(w, sizeof *w);
    size_t kept = w->count < CHANGES_MAX ? (size_t)w->count : CHANGES_MAX;
    to->changes = mem_copy_array(w->changes, kept, &to->capacity, sizeof *w->changes);
    tree_clone(&to->parked, &w->parked);
    return to;
}

/* The changes follow from the log. */
uint64_t waits_fold(uint64_t hash, const struct waits *w) {
    return w ? hash_fold(hash_fold(hash_fold(hash, w->known_after), w->count), tree_fingerprint(&w->parked)) : hash;
}

/* ---- what has changed ---- */

static void remember_change(struct waits *w, struct bytes key, uint64_t index) {
    size_t at = (size_t)(w->count % CHANGES_MAX);
    w->changes = mem_grow(w->changes, &w->capacity, at + 1, sizeof *w->changes);
    if (w->count++ >= CHANGES_MAX) w->known_after = w->changes[at].index;
    w->changes[at] = (struct key_change){hash_bytes(key.data, key.size, 0), index};
}

/* A confirmed read covers every index that this cluster has given out. So a higher one is from another cluster. */
static bool may_have_changed(const struct instance *in, struct bytes key, uint64_t since) {
    const struct waits *w = in->waits;
    uint64_t hash = hash_bytes(key.data, key.size, 0);
    if (since < w->known_after || since > in->applied) return true;
    for (uint64_t back = 1; back <= w->count && back <= CHANGES_MAX; back++) {
        const struct key_change *change = &w->changes[(w->count - back) % CHANGES_MAX];
        if (change->index <= since) break;
        if (change->key == hash) return true;
    }
    return false;
}

/* ---- parked requests ---- */

static struct buffer place_of(uint8_t kind, struct bytes key, uint16_t client) {
    struct buffer place = {0};
    buffer_append(&place, &kind, sizeof kind);
    append_string(&place, key);
    buffer_append(&place, &client, sizeof client);
    return place;
}

/* Removes the requests of clients that no longer ask. */
static void sweep(struct waits *w, int64_t now) {
    struct tree kept = {0};
    struct tree_cursor cursor;
    struct bytes place, stored;
    struct parked_wait p;
    for (tree_seek(&w->parked, (struct bytes){0}, &cursor); tree_next(&cursor, &place, &stored);) {
        memcpy(&p, stored.data, sizeof p);
        if (p.until > now) tree_put(&kept, place, stored);
    }
    tree_free(&w->parked);
    w->parked = kept;
    w->swept = now;
}

static qrt_status park(const struct host *h, struct waits *w, struct asker who, const struct coordination *c) {
    struct parked_wait p = {who.number, h->mono + (c->wait_ns < PARKED_MAX_NS ? c->wait_ns : PARKED_MAX_NS)};
    struct buffer place = place_of(c->kind, c->rest, who.client);
    if (h->mono - w->swept > SWEEP_NS) sweep(w, h->mono);
    if (w->parked.count < PARKED_MAX) tree_put(&w->parked, bytes_of(place.data, place.size), bytes_of(&p, sizeof p));
    buffer_free(&place);
    return COORDINATION_PARKED;
}

void waits_wake(const struct host *h, struct instance *in, uint8_t kind, struct bytes key, uint64_t index) {
    if (!in->waits->parked.count) return;
    struct answer a = {.status = COORDINATION_WOKEN, .leader = h->config.node, .index = index};
    struct buffer place = place_of(kind, key, 0);
    for (struct asker who;;) {
        struct tree_cursor cursor;
        struct bytes found, stored;
        struct parked_wait p;
        size_t shared = place.size - sizeof who.client;
        tree_seek(&in->waits->parked, bytes_of(place.data, shared), &cursor);
        if (!tree_next(&cursor, &found, &stored) || found.size != place.size || memcmp(found.data, place.data, shared))
            break;
        memcpy(place.data, found.data, found.size);
        memcpy(&who.client, found.data + shared, sizeof who.client);
        memcpy(&p, stored.data, sizeof p);
        who.number = p.number;
        if (p.until > h->mono) service_answer(in, who, &a);
        tree_delete(&in->waits->parked, bytes_of(place.data, place.size));
    }
    buffer_free(&place);
}

/* ---- the interface ---- */

bool waits_served(const struct instance *in) {
    return protocol_coordinates(in->protocol) && !in->shard && in->machine->locks;
}

static qrt_status get(struct instance *in, struct bytes key) {
    struct buffer command = {0};
    command_encode(&(struct command){.operation = COMMAND_GET, .key = key}, &command);
    qrt_status status = in->machine->query(in->machine_state, bytes_of(command.data, command.size), &in->reply, NULL);
    buffer_free(&command);
    return status;
}

bool waits_answer(struct host *h, struct instance *in, struct asker who, struct bytes request, qrt_status *status) {
    struct coordination c;
    if (!coordination_decode(request, &c) || c.kind > COORDINATION_WAIT_FREE || !waits_served(in)) return false;
    if (!in->waits)
        in->waits = mem_copy(&(struct waits){.known_after = in->applied, .swept = h->mono}, sizeof *in->waits);
    if (c.kind == COORDINATION_WAIT)
        *status = may_have_changed(in, c.rest, c.index) ? get(in, c.rest) : park(h, in->waits, who, &c);
    else
        *status =
            lock_table_holds(in->machine->locks(in->machine_state), c.rest) ? park(h, in->waits, who, &c) : QRT_OK;
    return true;
}

void waits_applied(struct host *h, struct instance *in, const struct entry *entry) {
    struct command c;
    if (!command_decode(entry->data, &c) || command_is_read(c.operation)) return;
    if (c.operation == COMMAND_DELETE &&
        coordination_errs(in->protocol, h->config.bugs, h->config.acts, BUG_WAIT_MISSES_DELETE))
        return;
    remember_change(in->waits, c.key, entry->index);
    waits_wake(h, in, COORDINATION_WAIT, c.key, entry->index);
}
