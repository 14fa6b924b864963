/* See slots.h, and shard/move_commands.h for how a slot moves. */
#include "shard/slots.h"

#include <string.h>

#include "machine/command.h"
#include "machine/tree.h"
#include "shard/locks.h"
#include "shard/sessions.h"

#define EXPORT_BYTES 262144 /* the most that one answer holds, unless a single item is larger */

static const struct shard_slot *table_of(const struct shard_state *shard) {
    return (const struct shard_slot *)(const void *)shard->slots->data;
}

static bool is_here(const struct shard_state *shard, struct shard_slot s) {
    return s.group == shard->config.group && s.state == SLOT_HERE;
}

bool slots_have(const struct shard_state *shard, uint16_t slot, struct shard_slot *where) {
    *where = table_of(shard)[slot];
    return is_here(shard, *where);
}

void slots_begin(struct shard_state *shard, const struct shards *s) {
    shard->slots = blob_room(KEY_SLOTS * sizeof(struct shard_slot));
    shard->served = 0;
    struct shard_slot *table = (struct shard_slot *)(void *)shard->slots->data;
    for (uint16_t i = 0; i < KEY_SLOTS; i++) {
        table[i] = (struct shard_slot){.group = shards_of_slot(s, i)};
        shard->served = (uint16_t)(shard->served + (table[i].group == shard->config.group));
    }
}

bool slots_restore(struct shard_state *shard, struct bytes *snapshot) {
    uint32_t size = shard->slots->size;
    if (snapshot->size < size) return false;
    blob_unref(&shard->slots);
    shard->slots = blob_new(bytes_of(snapshot->data, size));
    *snapshot = bytes_of(snapshot->data + size, snapshot->size - size);
    shard->served = 0;
    for (uint16_t i = 0; i < KEY_SLOTS; i++)
        shard->served = (uint16_t)(shard->served + is_here(shard, table_of(shard)[i]));
    return true;
}

/* Copies the table, because clones and snapshots that are being written share the old one. */
static void change(struct shard_state *shard, uint16_t slot, struct shard_slot to) {
    struct blob *changed = blob_new(blob_bytes(shard->slots));
    shard->served = (uint16_t)(shard->served + is_here(shard, to) - is_here(shard, table_of(shard)[slot]));
    ((struct shard_slot *)(void *)changed->data)[slot] = to;
    blob_unref(&shard->slots);
    shard->slots = changed;
}

/* NULL: the machine has no counter. */
static uint64_t *counter_of(struct shard_state *shard) {
    uint64_t *counter = NULL;
    shard_pairs(shard, &counter);
    return counter;
}

static struct tree *tree_of(struct shard_state *shard, uint8_t part) {
    uint64_t *counter;
    if (part == PART_PAIRS) return shard_pairs(shard, &counter);
    return part == PART_LOCKS ? &shard->locks.locked : part == PART_DECISIONS ? &shard->locks.begun : &shard->sessions;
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

static void erase(struct shard_state *shard, uint16_t slot) {
    struct buffer key = {0};
    struct tree_cursor c;
    struct bytes next, value;
    for (uint8_t part = PART_PAIRS; part < PART_SESSIONS; part++) {
        struct tree *t = tree_of(shard, part);
        for (tree_seek(t, (struct bytes){0}, &c); next_item(&c, part, slot, &next, &value);) {
            buffer_clear(&key);
            buffer_append(&key, next.data, next.size);
            tree_delete(t, bytes_of(key.data, key.size));
            tree_seek(t, bytes_of(key.data, key.size), &c);
        }
    }
    buffer_free(&key);
}

static qrt_status give(struct shard_state *shard, const struct move_command *o, struct buffer *reply) {
    struct shard_slot now = table_of(shard)[o->slot];
    bool here = is_here(shard, now);
    if (here && o->group != shard->config.group) {
        now = (struct shard_slot){.version = now.version + 1, .group = o->group, .state = SLOT_LEAVES};
        change(shard, o->slot, now);
    }
    buffer_append(reply, &now, sizeof now);
    return here || now.state == SLOT_LEAVES ? QRT_OK : QRT_ENOTLEADER;
}

static qrt_status export(struct shard_state *shard, const struct move_command *o, struct buffer *reply) {
    struct shard_slot now = table_of(shard)[o->slot];
    uint64_t *counter = counter_of(shard), count = counter ? *counter : 0;
    struct tree_cursor c;
    struct bytes key, value, last = o->data.size ? bytes_of(o->data.data + 1, o->data.size - 1) : (struct bytes){0};
    if (now.state != SLOT_LEAVES || now.version != o->version) return QRT_ENOTFOUND;
    buffer_append(reply, &count, sizeof count);
    size_t begin = reply->size;
    for (uint8_t part = o->data.size ? *o->data.data : PART_PAIRS; part < PART_COUNT; part++, last = (struct bytes){0})
        for (tree_seek(tree_of(shard, part), last, &c); next_item(&c, part, o->slot, &key, &value);) {
            if (last.data && bytes_equal(key, last)) continue; /* the previous answer ended with this key */
            if (part == PART_SESSIONS) value = slot_sessions_export(value, o->slot);
            if (reply->size > begin && reply->size + value.size > EXPORT_BYTES) return QRT_OK;
            buffer_append(reply, &part, sizeof part);
            append_string(reply, key);
            append_string(reply, value);
        }
    return QRT_OK;
}

/* Marks the slot as arriving, unless it already is. False: the command belongs to an older move. */
static bool arrive(struct shard_state *shard, const struct move_command *o) {
    struct shard_slot now = table_of(shard)[o->slot];
    if (o->version < now.version || (o->version == now.version && now.state != SLOT_ARRIVES)) return false;
    if (o->version == now.version) return true;
    erase(shard, o->slot);
    change(shard, o->slot, (struct shard_slot){.version = o->version, .group = o->group, .state = SLOT_ARRIVES});
    return true;
}

static qrt_status take(struct shard_state *shard, const struct entry *entry, const struct move_command *o) {
    struct reader r = reader_of(o->data);
    if (!arrive(shard, o)) return QRT_OK;
    while (reader_left(&r)) {
        uint8_t part = read_u8(&r);
        struct bytes key = read_bytes(&r), value = read_bytes(&r);
        if (r.failed || part >= PART_COUNT || !belongs(part, key, o->slot)) return QRT_EINVAL;
        if (part == PART_PAIRS)
            tree_put(tree_of(shard, part), key, value);
        else if (part == PART_SESSIONS ? !slot_sessions_take(shard, value, o->slot, entry->session)
                                       : !key_locks_take(shard, entry->index, part == PART_DECISIONS, key, value))
            return QRT_EINVAL;
    }
    return QRT_OK;
}

static qrt_status own(struct shard_state *shard, const struct move_command *o) {
    uint64_t *counter = counter_of(shard);
    if (!arrive(shard, o)) return QRT_OK;
    if (counter && *counter < o->counter) *counter = o->counter;
    change(shard, o->slot, (struct shard_slot){.version = o->version, .group = shard->config.group});
    return QRT_OK;
}

static qrt_status drop(struct shard_state *shard, const struct move_command *o) {
    struct shard_slot now = table_of(shard)[o->slot];
    if (now.state != SLOT_LEAVES || now.version != o->version) return QRT_OK;
    erase(shard, o->slot);
    now.state = SLOT_HERE; /* with the new group, as far as this one knows */
    change(shard, o->slot, now);
    return QRT_OK;
}

static qrt_status tell(struct shard_state *shard, const struct move_command *o) {
    struct shard_slot now = table_of(shard)[o->slot];
    if (o->version > now.version && now.state == SLOT_HERE && !is_here(shard, now))
        change(shard, o->slot, (struct shard_slot){.version = o->version, .group = o->group});
    return QRT_OK;
}

qrt_status slots_execute(struct shard_state *shard, const struct entry *entry, const struct move_command *o,
                         struct buffer *reply) {
    switch ((enum move_command_kind)o->kind) {
    case SLOT_GIVE: return give(shard, o, reply);
    case SLOT_TAKE: return take(shard, entry, o);
    case SLOT_OWN: return own(shard, o);
    case SLOT_DROP: return drop(shard, o);
    case SLOT_TELL: return tell(shard, o);
    case SLOT_EXPORT:
    case SLOT_FIND: break;
    }
    return QRT_EINVAL;
}

uint16_t slots_wanted(struct bytes command) {
    struct command c;
    return command_decode(command, &c) ? slot_of_key(c.key) : txn_command_slot(command);
}

bool slots_refuse(struct shard_state *shard, uint16_t slot, struct buffer *reply) {
    struct shard_slot now;
    if (slot == KEY_SLOTS || slots_have(shard, slot, &now)) return false;
    if (now.state == SLOT_LEAVES && shard_errs(shard, SHARD_KEEPS_SERVING)) return false;
    buffer_append(reply, &now, sizeof now);
    return true;
}

bool slots_query(struct shard_state *shard, struct bytes command, struct buffer *reply, qrt_status *status) {
    struct move_command o;
    *status = QRT_ENOTLEADER;
    if (!move_command_read(command, &o)) return slots_refuse(shard, slots_wanted(command), reply);
    if (o.kind == SLOT_FIND)
        buffer_append(reply, &table_of(shard)[o.slot], sizeof(struct shard_slot));
    else
        *status = o.kind == SLOT_EXPORT ? export(shard, &o, reply) : QRT_EINVAL;
    return true;
}
