/* See slots.h, and protocol/slot_order.h for how a slot moves. */
#include "node/slots.h"

#include <string.h>

#include "machine/command.h"
#include "machine/tree.h"

#define EXPORT_BYTES 262144 /* pairs in one answer, or one large pair */

static const struct shard_slot *table_of(const struct instance *in) {
    return (const struct shard_slot *)(const void *)in->slots->data;
}

static bool is_here(const struct instance *in, struct shard_slot s) {
    return s.group == in->group && s.state == SLOT_HERE;
}

bool slots_have(const struct instance *in, uint16_t slot, struct shard_slot *where) {
    *where = table_of(in)[slot];
    return is_here(in, *where);
}

void slots_begin(struct instance *in, const struct shards *s) {
    in->slots = blob_room(KEY_SLOTS * sizeof(struct shard_slot));
    in->served = 0;
    struct shard_slot *table = (struct shard_slot *)(void *)in->slots->data;
    for (uint16_t i = 0; i < KEY_SLOTS; i++) {
        table[i] = (struct shard_slot){.group = shards_of_slot(s, i)};
        in->served = (uint16_t)(in->served + (table[i].group == in->group));
    }
}

bool slots_restore(struct instance *in, struct bytes *snapshot) {
    uint32_t size = in->slots->size;
    if (snapshot->size < size) return false;
    blob_unref(&in->slots);
    in->slots = blob_new(bytes_of(snapshot->data, size));
    *snapshot = bytes_of(snapshot->data + size, snapshot->size - size);
    in->served = 0;
    for (uint16_t i = 0; i < KEY_SLOTS; i++) in->served = (uint16_t)(in->served + is_here(in, table_of(in)[i]));
    return true;
}

/* Clones and snapshots that are being written have the old table. */
static void change(struct instance *in, uint16_t slot, struct shard_slot to) {
    struct blob *changed = blob_new(blob_bytes(in->slots));
    in->served = (uint16_t)(in->served + is_here(in, to) - is_here(in, table_of(in)[slot]));
    ((struct shard_slot *)(void *)changed->data)[slot] = to;
    blob_unref(&in->slots);
    in->slots = changed;
}

static struct tree *pairs_of(struct instance *in, uint64_t **counter) {
    return in->machine->pairs(in->machine_state, counter);
}

static bool next_pair(struct tree_cursor *c, uint16_t slot, struct bytes *key, struct bytes *value) {
    while (tree_next(c, key, value))
        if (slot_of_key(*key) == slot) return true;
    return false;
}

static void erase(struct instance *in, uint16_t slot) {
    uint64_t *counter;
    struct tree *t = pairs_of(in, &counter);
    struct buffer key = {0};
    struct tree_cursor c;
    struct bytes next, value;
    for (tree_seek(t, (struct bytes){0}, &c); next_pair(&c, slot, &next, &value);) {
        buffer_clear(&key);
        buffer_append(&key, next.data, next.size);
        tree_delete(t, bytes_of(key.data, key.size));
        tree_seek(t, bytes_of(key.data, key.size), &c);
    }
    buffer_free(&key);
}

static qrt_status give(struct instance *in, const struct slot_order *o, struct buffer *reply) {
    struct shard_slot now = table_of(in)[o->slot];
    bool here = is_here(in, now);
    if (here && o->group != in->group) {
        if (key_locks_hold(in, o->slot, reply) && !errs(in->bugs, SHARD_MOVES_LOCKED_KEYS, in->acts)) return QRT_EBUSY;
        buffer_clear(reply);
        now = (struct shard_slot){.version = now.version + 1, .group = o->group, .state = SLOT_LEAVES};
        change(in, o->slot, now);
    }
    buffer_append(reply, &now, sizeof now);
    return here || now.state == SLOT_LEAVES ? QRT_OK : QRT_ENOTLEADER;
}

static qrt_status export(struct instance *in, const struct slot_order *o, struct buffer *reply) {
    struct shard_slot now = table_of(in)[o->slot];
    uint64_t *counter = NULL;
    struct tree *t = pairs_of(in, &counter);
    uint64_t count = counter ? *counter : 0;
    struct tree_cursor c;
    struct bytes key, value;
    size_t begin = reply->size;
    if (now.state != SLOT_LEAVES || now.version != o->version) return QRT_ENOTFOUND;
    buffer_append(reply, &count, sizeof count);
    tree_seek(t, o->data, &c);
    while (reply->size - begin < EXPORT_BYTES && next_pair(&c, o->slot, &key, &value)) {
        if (bytes_equal(key, o->data)) continue; /* the last one of the answer before */
        append_string(reply, key);
        append_string(reply, value);
    }
    return QRT_OK;
}

/* The slot begins to arrive, or goes on to. False: the order is of an older move. */
static bool arrive(struct instance *in, const struct slot_order *o) {
    struct shard_slot now = table_of(in)[o->slot];
    if (o->version < now.version || (o->version == now.version && now.state != SLOT_ARRIVES)) return false;
    if (o->version == now.version) return true;
    erase(in, o->slot);
    change(in, o->slot, (struct shard_slot){.version = o->version, .group = o->group, .state = SLOT_ARRIVES});
    return true;
}

static qrt_status take(struct instance *in, const struct slot_order *o) {
    struct reader r = reader_of(o->data);
    uint64_t *counter;
    struct tree *t = pairs_of(in, &counter);
    if (!arrive(in, o)) return QRT_OK;
    while (reader_left(&r)) {
        struct bytes key = read_bytes(&r), value = read_bytes(&r);
        if (r.failed || slot_of_key(key) != o->slot) return QRT_EINVAL;
        tree_put(t, key, value);
    }
    return QRT_OK;
}

static qrt_status own(struct instance *in, const struct slot_order *o) {
    uint64_t *counter = NULL;
    pairs_of(in, &counter);
    if (!arrive(in, o)) return QRT_OK;
    if (counter && *counter < o->counter) *counter = o->counter;
    change(in, o->slot, (struct shard_slot){.version = o->version, .group = in->group});
    return QRT_OK;
}

static qrt_status drop(struct instance *in, const struct slot_order *o) {
    struct shard_slot now = table_of(in)[o->slot];
    if (now.state != SLOT_LEAVES || now.version != o->version) return QRT_OK;
    erase(in, o->slot);
    now.state = SLOT_HERE; /* as far as is known */
    change(in, o->slot, now);
    return QRT_OK;
}

static qrt_status tell(struct instance *in, const struct slot_order *o) {
    struct shard_slot now = table_of(in)[o->slot];
    if (o->version > now.version && now.state == SLOT_HERE && !is_here(in, now))
        change(in, o->slot, (struct shard_slot){.version = o->version, .group = o->group});
    return QRT_OK;
}

static qrt_status obey(struct instance *in, const struct slot_order *o, struct buffer *reply) {
    switch ((enum slot_order_kind)o->kind) {
    case SLOT_GIVE: return give(in, o, reply);
    case SLOT_TAKE: return take(in, o);
    case SLOT_OWN: return own(in, o);
    case SLOT_DROP: return drop(in, o);
    case SLOT_TELL: return tell(in, o);
    case SLOT_EXPORT: break;
    }
    return QRT_EINVAL;
}

bool slots_answer(struct instance *in, struct bytes command, bool read, struct buffer *reply, qrt_status *status) {
    struct slot_order o;
    struct command c;
    if (slot_order_read(command, &o)) {
        *status = !read ? obey(in, &o, reply) : o.kind == SLOT_EXPORT ? export(in, &o, reply) : QRT_EINVAL;
        return true;
    }
    if (!command_decode(command, &c)) return false;
    struct shard_slot now;
    if (slots_have(in, slot_of_key(c.key), &now)) return false;
    if (now.state == SLOT_LEAVES && errs(in->bugs, SHARD_KEEPS_SERVING, in->acts)) return false;
    buffer_append(reply, &now, sizeof now);
    *status = QRT_ENOTLEADER;
    return true;
}

void slots_repeat(struct instance *in, struct bytes command, struct answer *a) {
    struct command c;
    struct shard_slot now;
    if (!(in->bugs >> SHARD_FORGETS_SESSIONS & 1) || !command_decode(command, &c)) return;
    if (slots_have(in, slot_of_key(c.key), &now) || !errs(in->bugs, SHARD_FORGETS_SESSIONS, in->acts)) return;
    buffer_append(&in->reply, &now, sizeof now);
    a->status = QRT_ENOTLEADER;
    a->data = bytes_of(in->reply.data, in->reply.size);
}
