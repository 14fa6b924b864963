/* See key_locks.h, and protocol/transaction_order.h for how a transaction goes. */
#include "node/key_locks.h"

#include "machine/command.h"
#include "node/slots.h"

#define LOCK_HEAD (8 + 8 + 8 + 1)
#define DECISION_LOST UINT64_MAX /* no set of groups, since the coordinator is not among them */

struct lock {
    struct transaction_id holder;
    uint64_t since;
    uint8_t kind; /* an append is kept as the put of the whole value */
    struct bytes value;
};

void key_locks_free(struct key_locks *l) {
    tree_free(&l->locked);
    tree_free(&l->begun);
}

struct key_locks key_locks_clone(const struct key_locks *l) {
    struct key_locks to = {0};
    tree_clone(&to.locked, &l->locked);
    tree_clone(&to.begun, &l->begun);
    return to;
}

uint64_t key_locks_fingerprint(const struct key_locks *l) {
    return hash_fold(tree_fingerprint(&l->locked), tree_fingerprint(&l->begun));
}

void key_locks_write(const struct key_locks *l, struct buffer *out) {
    tree_write(&l->locked, out);
    tree_write(&l->begun, out);
}

static struct lock lock_read(struct bytes record) {
    struct reader r = reader_of(record);
    struct lock lock;
    lock.holder.index = read_u64(&r);
    lock.holder.group = read_u64(&r);
    lock.since = read_u64(&r);
    lock.kind = read_u8(&r);
    lock.value = bytes_of(r.at, reader_left(&r));
    return lock;
}

static bool are_sound(const struct key_locks *l) {
    struct tree_cursor c;
    struct bytes key, value;
    for (tree_seek(&l->locked, (struct bytes){0}, &c); tree_next(&c, &key, &value);)
        if (value.size < LOCK_HEAD) return false;
    for (tree_seek(&l->begun, (struct bytes){0}, &c); tree_next(&c, &key, &value);)
        if (key.size != 8 || value.size != 8) return false;
    return true;
}

bool key_locks_restore(struct key_locks *l, struct bytes *snapshot) {
    struct key_locks fresh = {0};
    struct reader r = reader_of(*snapshot);
    bool sound = tree_read(&fresh.locked, &r, COMMAND_KEY_MAX, LOCK_HEAD + COMMAND_VALUE_MAX) &&
                 tree_read(&fresh.begun, &r, 8, 8) && are_sound(&fresh);
    key_locks_free(sound ? l : &fresh);
    if (!sound) return false;
    *l = fresh;
    *snapshot = bytes_of(r.at, reader_left(&r));
    return true;
}

/* ---- keys ---- */

static qrt_status refuse(struct buffer *reply, const struct transaction_id *holder) {
    buffer_append(reply, holder, sizeof *holder);
    return QRT_EBUSY;
}

/* Whether another transaction keeps the key from being read, or written. One that only reads it lets others read. */
static bool is_locked(const struct instance *in, struct bytes key, bool writes, struct transaction_id *holder) {
    struct bytes record;
    if (!tree_get(&in->locks.locked, key, &record)) return false;
    struct lock lock = lock_read(record);
    if (lock.holder.index == holder->index && lock.holder.group == holder->group) return false;
    if (!writes && !step_writes(lock.kind)) return false;
    *holder = lock.holder;
    return true;
}

static void lock_key(struct instance *in, struct bytes key, const struct lock *lock) {
    struct buffer record = {0};
    struct bytes before;
    if (!step_writes(lock->kind) && tree_get(&in->locks.locked, key, &before)) return; /* it is locked already */
    buffer_append(&record, &lock->holder.index, 8);
    buffer_append(&record, &lock->holder.group, 8);
    buffer_append(&record, &lock->since, 8);
    buffer_append(&record, &lock->kind, 1);
    if (lock->kind == STEP_PUT) buffer_append(&record, lock->value.data, lock->value.size);
    tree_put(&in->locks.locked, key, bytes_of(record.data, record.size));
    buffer_free(&record);
}

static void write_key(struct instance *in, uint64_t index, uint8_t kind, struct bytes key, struct bytes value) {
    struct command c = {.operation = kind == STEP_PUT ? COMMAND_PUT : COMMAND_DELETE, .key = key, .value = value};
    struct buffer command = {0}, unused = {0};
    struct error e = {0};
    if (!step_writes(kind)) return;
    command_encode(&c, &command);
    in->machine->apply(in->machine_state, index, bytes_of(command.data, command.size), &unused, &e);
    buffer_free(&command);
    buffer_free(&unused);
}

/* NULL data: it is absent. */
static struct bytes value_of(const struct instance *in, struct bytes key) {
    uint64_t *counter;
    struct bytes value;
    return tree_get(in->machine->pairs(in->machine_state, &counter), key, &value) ? value : (struct bytes){0};
}

/* The same for the transaction that may have locked the key to write it. */
static struct bytes value_to_be(const struct instance *in, struct bytes key) {
    struct bytes record;
    if (!tree_get(&in->locks.locked, key, &record)) return value_of(in, key);
    struct lock lock = lock_read(record);
    return lock.kind == STEP_PUT ? lock.value : lock.kind == STEP_DELETE ? (struct bytes){0} : value_of(in, key);
}

static qrt_status compare(const struct instance *in, const struct transaction_step *s) {
    if (s->kind != STEP_IS && s->kind != STEP_ABSENT) return QRT_OK;
    struct bytes value = value_of(in, s->key);
    bool same = s->kind == STEP_ABSENT ? !value.data : value.data && bytes_equal(value, s->value);
    return same ? QRT_OK : QRT_ECONFLICT;
}

/* Locks its key. What a read finds goes into the reply. */
static qrt_status take_step(struct instance *in, struct lock lock, const struct transaction_step *s,
                            struct buffer *reply) {
    struct buffer joined = {0};
    lock.kind = s->kind;
    lock.value = s->value;
    if (s->kind == STEP_READ) transaction_found_write(value_to_be(in, s->key), reply);
    if (s->kind == STEP_APPEND) {
        struct bytes before = value_to_be(in, s->key);
        buffer_append(&joined, before.data, before.size);
        buffer_append(&joined, s->value.data, s->value.size);
        lock.kind = STEP_PUT;
        lock.value = bytes_of(joined.data, joined.size);
    }
    bool fits = lock.value.size <= COMMAND_VALUE_MAX && reply->size <= TRANSACTION_SIZE_MAX;
    if (fits && (step_writes(s->kind) || !errs(in->bugs, SHARD_READS_UNLOCKED, in->acts))) lock_key(in, s->key, &lock);
    buffer_free(&joined);
    return fits ? QRT_OK : QRT_ETOOLARGE;
}

/* ---- orders ---- */

/* Whether all keys are here, free, and as they should be. Where a slot is elsewhere, the answer is a struct shard_slot, and its number. */
static qrt_status examine(struct instance *in, const struct transaction_order *o, struct buffer *reply) {
    struct transaction_step s;
    struct shard_slot where;
    struct transaction_id holder = o->id;
    qrt_status status = QRT_OK;
    struct reader r = reader_of(o->steps);
    while (transaction_step_next(&r, &s)) {
        uint16_t slot = slot_of_key(s.key);
        if (s.key.size > COMMAND_KEY_MAX || s.value.size > COMMAND_VALUE_MAX) return QRT_EINVAL;
        if (slots_have(in, slot, &where)) continue;
        buffer_append(reply, &where, sizeof where);
        buffer_append(reply, &slot, sizeof slot);
        return QRT_ENOTLEADER;
    }
    if (r.failed) return QRT_EINVAL;
    for (r = reader_of(o->steps); transaction_step_next(&r, &s);)
        if (is_locked(in, s.key, o->kind == TRANSACTION_PREPARE || step_writes(s.kind), &holder))
            return refuse(reply, &holder);
    for (r = reader_of(o->steps); !status && transaction_step_next(&r, &s);) status = compare(in, &s);
    return status;
}

static void decide(struct instance *in, uint64_t index, uint64_t groups) {
    tree_put(&in->locks.begun, bytes_of(&index, sizeof index), bytes_of(&groups, sizeof groups));
}

/* Frees the keys that a transaction holds here; committed: after it has written them. */
static void finish(struct instance *in, uint64_t index, const struct transaction_id *id, bool committed) {
    struct tree *locked = &in->locks.locked;
    struct buffer key = {0};
    struct bytes next, record;
    struct tree_cursor c;
    for (tree_seek(locked, (struct bytes){0}, &c); tree_next(&c, &next, &record);) {
        struct lock lock = lock_read(record);
        if (lock.holder.index != id->index || lock.holder.group != id->group) continue;
        if (committed) write_key(in, index, lock.kind, next, lock.value);
        buffer_clear(&key);
        buffer_append(&key, next.data, next.size);
        tree_delete(locked, bytes_of(key.data, key.size));
        tree_seek(locked, bytes_of(key.data, key.size), &c);
    }
    buffer_free(&key);
}

static qrt_status prepare(struct instance *in, uint64_t index, const struct transaction_order *o,
                          struct buffer *reply) {
    struct transaction_step s;
    struct lock lock = {.holder = o->id.index ? o->id : (struct transaction_id){index, in->group}, .since = index};
    struct reader r = reader_of(o->steps);
    qrt_status status = examine(in, o, reply);
    if (status) return status;
    buffer_append(reply, &lock.holder, sizeof lock.holder);
    while (!status && transaction_step_next(&r, &s)) status = take_step(in, lock, &s, reply);
    if (status) buffer_clear(reply);
    if (status || o->kind == TRANSACTION_ALONE)
        finish(in, index, &lock.holder, !status);
    else if (!o->id.index)
        decide(in, index, 0);
    return status;
}

/* As the coordinator: how it stands with a transaction. False: it is not known. */
static bool is_begun(const struct instance *in, const struct transaction_id *id, uint64_t *groups) {
    struct bytes record;
    if (!tree_get(&in->locks.begun, bytes_of(&id->index, sizeof id->index), &record)) return false;
    memcpy(groups, record.data, sizeof *groups);
    return true;
}

static void forget(struct instance *in, const struct transaction_id *id) {
    tree_delete(&in->locks.begun, bytes_of(&id->index, sizeof id->index));
}

static qrt_status obey(struct instance *in, uint64_t index, const struct transaction_order *o, struct buffer *reply) {
    uint64_t groups = 0;
    bool begun = o->id.group == in->group && is_begun(in, &o->id, &groups);
    if (groups == DECISION_LOST && o->kind > TRANSACTION_PREPARE) return refuse(reply, &o->id);
    switch ((enum transaction_order_kind)o->kind) {
    case TRANSACTION_OVERDUE: break;
    case TRANSACTION_ALONE:
    case TRANSACTION_PREPARE: return prepare(in, index, o, reply);
    case TRANSACTION_COMMIT:
        if (!begun) return QRT_ECONFLICT;
        if (groups) return QRT_OK;
        decide(in, o->id.index, o->groups);
        if (!o->groups) forget(in, &o->id);
        finish(in, index, &o->id, true);
        return QRT_OK;
    case TRANSACTION_ABORT:
        buffer_append(reply, &groups, sizeof groups);
        if (groups) return QRT_OK;
        forget(in, &o->id);
        finish(in, index, &o->id, false);
        return QRT_OK;
    case TRANSACTION_FINISH: finish(in, index, &o->id, o->groups); return QRT_OK;
    case TRANSACTION_FORGET:
        if (!groups) return QRT_OK;
        decide(in, o->id.index, groups & ~o->groups);
        if (!(groups & ~o->groups)) forget(in, &o->id);
        return QRT_OK;
    }
    return QRT_EINVAL;
}

static qrt_status find_overdue(const struct instance *in, uint64_t since, struct buffer *reply) {
    struct transaction_id begun = {.group = in->group};
    struct tree_cursor c;
    struct bytes key, record;
    for (tree_seek(&in->locks.locked, (struct bytes){0}, &c); tree_next(&c, &key, &record);) {
        struct lock lock = lock_read(record);
        if (lock.since <= since) return refuse(reply, &lock.holder);
    }
    for (tree_seek(&in->locks.begun, (struct bytes){0}, &c); tree_next(&c, &key, &record);) {
        memcpy(&begun.index, key.data, sizeof begun.index);
        if (begun.index <= since) return refuse(reply, &begun);
    }
    return QRT_OK;
}

void key_locks_succeed(struct instance *in) {
    struct tree before;
    struct tree_cursor c;
    struct bytes key, record;
    uint64_t index, groups;
    if (!in->locks.begun.count || !errs(in->bugs, SHARD_COORDINATOR_ALONE, in->acts)) return;
    tree_clone(&before, &in->locks.begun);
    for (tree_seek(&before, (struct bytes){0}, &c); tree_next(&c, &key, &record);) {
        memcpy(&index, key.data, sizeof index);
        memcpy(&groups, record.data, sizeof groups);
        if (!groups) decide(in, index, DECISION_LOST);
    }
    tree_free(&before);
}

bool key_locks_answer(struct instance *in, uint64_t index, struct bytes command, bool read, struct buffer *reply,
                      qrt_status *status) {
    struct transaction_order o;
    struct transaction_id holder = {0};
    struct command c;
    if (transaction_order_read(command, &o)) {
        *status = !read                           ? obey(in, index, &o, reply)
                  : o.kind == TRANSACTION_OVERDUE ? find_overdue(in, o.id.index, reply)
                                                  : QRT_EINVAL;
        return true;
    }
    if (!in->locks.locked.count || !command_decode(command, &c)) return false;
    if (!is_locked(in, c.key, !command_is_read(c.operation), &holder)) return false;
    *status = refuse(reply, &holder);
    return true;
}

bool key_locks_hold(const struct instance *in, uint16_t slot, struct buffer *reply) {
    struct tree_cursor c;
    struct bytes key, record;
    for (tree_seek(&in->locks.locked, (struct bytes){0}, &c); tree_next(&c, &key, &record);) {
        struct transaction_id holder = lock_read(record).holder;
        if (slot_of_key(key) != slot) continue;
        refuse(reply, &holder);
        return true;
    }
    return false;
}
