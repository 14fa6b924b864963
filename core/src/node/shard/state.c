/* A shard's state as a whole. In a snapshot it is FORMAT_2 and the struct session_expiry, the table of slots, the
 * locks, and the sessions. Snapshots of 0.3.0 begin with the table. */
#include "node/shard/state.h"

#include <stdlib.h>

#include "node/shard/locks.h"
#include "node/shard/sessions.h"
#include "node/shard/slots.h"

static const char FORMAT_2[8] = {'Q', 'R', 'T', 'S', 'H', 'R', 'D', '2'}; /* no table of slots begins like this */

struct shard_state *shard_state_new(const struct shards *layout, const struct shard_state_config *config) {
    if (!layout->count) return NULL;
    struct shard_state *s = mem_zero(1, sizeof *s);
    s->config = *config;
    slots_begin(s, layout);
    return s;
}

struct shard_state *shard_state_clone(const struct shard_state *s, void *machine_state) {
    if (!s) return NULL;
    struct shard_state *to = mem_copy(s, sizeof *s);
    to->config.machine_state = machine_state;
    blob_ref(to->slots);
    to->locks = key_locks_clone(&s->locks);
    tree_clone(&to->sessions, &s->sessions);
    return to;
}

void shard_state_free(struct shard_state *s) {
    if (!s) return;
    blob_unref(&s->slots);
    key_locks_free(&s->locks);
    tree_free(&s->sessions);
    free(s);
}

uint64_t shard_state_fingerprint(const struct shard_state *s, uint64_t hash) {
    if (!s) return hash;
    hash = hash_fold(hash_bytes(s->slots->data, s->slots->size, hash), key_locks_fingerprint(&s->locks));
    return hash_bytes(&s->expiry, sizeof s->expiry, hash_fold(hash, tree_fingerprint(&s->sessions)));
}

void shard_state_save(const struct shard_state *s, struct buffer *out) {
    if (!s) return;
    buffer_append(out, FORMAT_2, sizeof FORMAT_2);
    buffer_append(out, &s->expiry, sizeof s->expiry);
    buffer_append(out, s->slots->data, s->slots->size);
    key_locks_write(&s->locks, out);
    tree_write(&s->sessions, out);
}

bool shard_state_restore(struct shard_state *s, struct bytes *snapshot) {
    size_t head = sizeof FORMAT_2 + sizeof s->expiry;
    if (!s) return true;
    s->expiry = (struct session_expiry){0};
    if (snapshot->size >= head && !memcmp(snapshot->data, FORMAT_2, sizeof FORMAT_2)) {
        memcpy(&s->expiry, snapshot->data + sizeof FORMAT_2, sizeof s->expiry);
        *snapshot = bytes_of(snapshot->data + head, snapshot->size - head);
    }
    return slots_restore(s, snapshot) && key_locks_restore(&s->locks, snapshot) && slot_sessions_restore(s, snapshot);
}

uint64_t shard_state_open(struct shard_state *s, uint64_t limit) {
    if (limit) s->expiry.limit = limit;
    return s->expiry.floor + 1;
}

qrt_status shard_state_apply(struct shard_state *s, const struct entry *entry, struct buffer *reply) {
    return slot_sessions_apply(s, entry, reply);
}

bool shard_state_query(struct shard_state *s, struct bytes command, bool stale, struct buffer *reply,
                       qrt_status *status) {
    return slots_query(s, command, reply, status) || (!stale && key_locks_answer(s, 0, command, true, reply, status));
}

void shard_state_new_leader(struct shard_state *s) {
    if (s) key_locks_new_leader(s);
}

uint16_t shard_state_served(const struct shard_state *s) {
    return s ? s->served : 0;
}

bool shard_state_serves(const struct shard_state *s, uint16_t slot) {
    struct shard_slot where;
    return s && slots_have(s, slot, &where);
}

struct bytes shard_state_table(const struct shard_state *s) {
    return blob_bytes(s->slots);
}

/* Locks and decisions of a slot that arrives are only a copy, which a cancelled move may have left. */
void shard_state_describe(const struct shard_state *s, struct shard_held *held) {
    struct tree_cursor c;
    struct bytes key, value;
    uint64_t *counter;
    for (uint16_t slot = 0; slot < KEY_SLOTS; slot++) {
        held->slots[slot].where = slots_at(s, slot);
        held->slots[slot].served = shard_state_serves(s, slot);
    }
    for (tree_seek(&s->locks.locked, (struct bytes){0}, &c); tree_next(&c, &key, &value);)
        held->locked += slots_at(s, slot_of_key(key)).state != SLOT_ARRIVES;
    for (tree_seek(&s->locks.begun, (struct bytes){0}, &c); tree_next(&c, &key, &value);)
        held->begun += slots_at(s, key_locks_decider(key)).state != SLOT_ARRIVES;
    for (tree_seek(shard_pairs(s, &counter), (struct bytes){0}, &c); tree_next(&c, &key, &value);) {
        struct slot_held *slot = &held->slots[slot_of_key(key)];
        slot->keys++;
        slot->bytes += key.size + value.size;
    }
}
