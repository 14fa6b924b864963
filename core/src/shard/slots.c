/* See slots.h, and shard/move_commands.h for how a slot moves. */
#include "shard/slots.h"

#include <string.h>

#include "machine/command.h"
#include "machine/tree.h"
#include "shard/sessions.h"

#define EXPORT_BYTES 262144 /* items in one answer, or one large item */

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

/* NULL: the machine has none. */
static uint64_t *counter_of(struct instance *in) {
    uint64_t *counter = NULL;
    in->machine->pairs(in->machine_state, &counter);
    return counter;
}

static struct tree *tree_of(struct instance *in, uint8_t part) {
    uint64_t *counter;
    if (part == PART_PAIRS) return in->machine->pairs(in->machine_state, &counter);
    return part == PART_LOCKS ? &in->locks.locked : part == PART_DECISIONS ? &in->locks.begun : &in->slot_sessions;
}

/* Every slot takes all sessions along. */
static bool belongs(uint8_t part, struct bytes key, uint16_t slot) {
    return part == PART_SESSIONS || slot == (part == PART_DECISIONS ? key_locks_decider(key) : slot_of_key(key));
}

static bool next_item(struct tree_cursor *c, uint8_t part, uint16_t slot, struct bytes *key, struct bytes *value) {
    while (tree_next(c, key, value))
        if (belongs(part, *key, slot)) return true;
    return false;
}

static void erase(struct instance *in, uint16_t slot) {
    struct buffer key = {0};
    struct tree_cursor c;
    struct bytes next, value;
    for (uint8_t part = PART_PAIRS; part < PART_SESSIONS; part++) {
        struct tree *t = tree_of(in, part);
        for (tree_seek(t, (struct bytes){0}, &c); next_item(&c, part, slot, &next, &value);) {
            buffer_clear(&key);
            buffer_append(&key, next.data, next.size);
            tree_delete(t, bytes_of(key.data, key.size));
            tree_seek(t, bytes_of(key.data, key.size), &c);
        }
    }
    buffer_free(&key);
}

static qrt_status give(struct instance *in, const struct move_command *o, struct buffer *reply) {
    struct shard_slot now = table_of(in)[o->slot];
    bool here = is_here(in, now);
    if (here && o->group != in->group) {
        now = (struct shard_slot){.version = now.version + 1, .group = o->group, .state = SLOT_LEAVES};
        change(in, o->slot, now);
    }
    buffer_append(reply, &now, sizeof now);
    return here || now.state == SLOT_LEAVES ? QRT_OK : QRT_ENOTLEADER;
}

static qrt_status export(struct instance *in, const struct move_command *o, struct buffer *reply) {
    struct shard_slot now = table_of(in)[o->slot];
    uint64_t *counter = counter_of(in), count = counter ? *counter : 0;
    struct tree_cursor c;
    struct bytes key, value, last = o->data.size ? bytes_of(o->data.data + 1, o->data.size - 1) : (struct bytes){0};
    if (now.state != SLOT_LEAVES || now.version != o->version) return QRT_ENOTFOUND;
    buffer_append(reply, &count, sizeof count);
    size_t begin = reply->size;
    for (uint8_t part = o->data.size ? *o->data.data : PART_PAIRS; part < PART_COUNT; part++, last = (struct bytes){0})
        for (tree_seek(tree_of(in, part), last, &c); next_item(&c, part, o->slot, &key, &value);) {
            if (last.data && bytes_equal(key, last)) continue; /* the last one of the answer before */
            if (part == PART_SESSIONS) value = slot_sessions_export(value, o->slot);
            if (reply->size > begin && reply->size + value.size > EXPORT_BYTES) return QRT_OK;
            buffer_append(reply, &part, sizeof part);
            append_string(reply, key);
            append_string(reply, value);
        }
    return QRT_OK;
}

/* The slot begins to arrive, or goes on to. False: the order is of an older move. */
static bool arrive(struct instance *in, const struct move_command *o) {
    struct shard_slot now = table_of(in)[o->slot];
    if (o->version < now.version || (o->version == now.version && now.state != SLOT_ARRIVES)) return false;
    if (o->version == now.version) return true;
    erase(in, o->slot);
    change(in, o->slot, (struct shard_slot){.version = o->version, .group = o->group, .state = SLOT_ARRIVES});
    return true;
}

static qrt_status take(struct instance *in, const struct entry *entry, const struct move_command *o) {
    struct reader r = reader_of(o->data);
    if (!arrive(in, o)) return QRT_OK;
    while (reader_left(&r)) {
        uint8_t part = read_u8(&r);
        struct bytes key = read_bytes(&r), value = read_bytes(&r);
        if (r.failed || part >= PART_COUNT || !belongs(part, key, o->slot)) return QRT_EINVAL;
        if (part == PART_PAIRS)
            tree_put(tree_of(in, part), key, value);
        else if (part == PART_SESSIONS ? !slot_sessions_take(in, value, o->slot, entry->session)
                                       : !key_locks_take(in, entry->index, part == PART_DECISIONS, key, value))
            return QRT_EINVAL;
    }
    return QRT_OK;
}

static qrt_status own(struct instance *in, const struct move_command *o) {
    uint64_t *counter = counter_of(in);
    if (!arrive(in, o)) return QRT_OK;
    if (counter && *counter < o->counter) *counter = o->counter;
    change(in, o->slot, (struct shard_slot){.version = o->version, .group = in->group});
    return QRT_OK;
}

static qrt_status drop(struct instance *in, const struct move_command *o) {
    struct shard_slot now = table_of(in)[o->slot];
    if (now.state != SLOT_LEAVES || now.version != o->version) return QRT_OK;
    erase(in, o->slot);
    now.state = SLOT_HERE; /* as far as is known */
    change(in, o->slot, now);
    return QRT_OK;
}

static qrt_status tell(struct instance *in, const struct move_command *o) {
    struct shard_slot now = table_of(in)[o->slot];
    if (o->version > now.version && now.state == SLOT_HERE && !is_here(in, now))
        change(in, o->slot, (struct shard_slot){.version = o->version, .group = o->group});
    return QRT_OK;
}

qrt_status slots_obey(struct instance *in, const struct entry *entry, const struct move_command *o,
                      struct buffer *reply) {
    switch ((enum move_command_kind)o->kind) {
    case SLOT_GIVE: return give(in, o, reply);
    case SLOT_TAKE: return take(in, entry, o);
    case SLOT_OWN: return own(in, o);
    case SLOT_DROP: return drop(in, o);
    case SLOT_TELL: return tell(in, o);
    case SLOT_EXPORT:
    case SLOT_FIND: break;
    }
    return QRT_EINVAL;
}

uint16_t slots_wanted(struct bytes command) {
    struct command c;
    return command_decode(command, &c) ? slot_of_key(c.key) : txn_command_slot(command);
}

bool slots_refuse(struct instance *in, uint16_t slot, struct buffer *reply) {
    struct shard_slot now;
    if (slot == KEY_SLOTS || slots_have(in, slot, &now)) return false;
    if (now.state == SLOT_LEAVES && errs(in->bugs, SHARD_KEEPS_SERVING, in->acts)) return false;
    buffer_append(reply, &now, sizeof now);
    return true;
}

bool slots_query(struct instance *in, struct bytes command, struct buffer *reply, qrt_status *status) {
    struct move_command o;
    *status = QRT_ENOTLEADER;
    if (!move_command_read(command, &o)) return slots_refuse(in, slots_wanted(command), reply);
    if (o.kind == SLOT_FIND)
        buffer_append(reply, &table_of(in)[o.slot], sizeof(struct shard_slot));
    else
        *status = o.kind == SLOT_EXPORT ? export(in, &o, reply) : QRT_EINVAL;
    return true;
}
