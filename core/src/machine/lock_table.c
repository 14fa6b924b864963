/* See lock_table.h. */
#include "machine/lock_table.h"

#include "base/hash.h"

#define RECORD_HEAD 16u
#define EPOCH_MAX (UINT64_C(1) << 46) /* so that tokens are signed integers too */

static struct bytes token_key(const uint64_t *token) {
    return bytes_of(token, sizeof *token);
}

static bool ttl_is_valid(int64_t ttl_ns) {
    return ttl_ns >= LOCK_TTL_MIN_NS && ttl_ns <= LOCK_TTL_MAX_NS;
}

/* A record that is too short has the ttl 0. */
static struct held_lock record_read(struct bytes key, struct bytes record) {
    struct held_lock lock = {0};
    if (key.size != sizeof lock.token || record.size < RECORD_HEAD) return lock;
    struct reader r = reader_of(record);
    memcpy(&lock.token, key.data, key.size);
    lock.renewed = read_u64(&r);
    lock.ttl_ns = (int64_t)read_u64(&r);
    lock.name = bytes_of(r.at, reader_left(&r));
    return lock;
}

bool lock_table_find(const struct lock_table *t, uint64_t token, struct held_lock *lock) {
    struct bytes record;
    if (!tree_get(&t->by_token, token_key(&token), &record)) return false;
    *lock = record_read(token_key(&token), record);
    return true;
}

bool lock_table_next(struct tree_cursor *of_by_token, struct held_lock *lock) {
    struct bytes key, record;
    if (!tree_next(of_by_token, &key, &record)) return false;
    *lock = record_read(key, record);
    return true;
}

bool lock_table_holds(const struct lock_table *t, struct bytes name) {
    struct bytes nothing;
    return tree_get(&t->names, name, &nothing);
}

/* ---- commands ---- */

static qrt_status grant(struct lock_table *t, struct held_lock lock, uint64_t index, struct buffer *reply) {
    struct lock_grant told = {lock.token, lock.ttl_ns, hash_bytes(lock.name.data, lock.name.size, 0)};
    uint8_t record[RECORD_HEAD + COMMAND_KEY_MAX];
    struct writer w = writer_of(record, RECORD_HEAD + lock.name.size);
    write_u64(&w, index);
    write_u64(&w, (uint64_t)lock.ttl_ns);
    if (lock.name.size) writer_put(&w, lock.name.data, lock.name.size);
    tree_put(&t->by_token, token_key(&lock.token), bytes_of(record, RECORD_HEAD + lock.name.size));
    buffer_append(reply, &told, sizeof told);
    return QRT_OK;
}

static qrt_status take(struct lock_table *t, uint64_t index, const struct coordination *c, struct buffer *reply) {
    if (!ttl_is_valid(c->ttl_ns)) return QRT_ERANGE;
    if (lock_table_holds(t, c->rest)) return QRT_ECAS;
    tree_put(&t->names, c->rest, (struct bytes){0});
    return grant(t, (struct held_lock){++t->last_token, 0, c->ttl_ns, c->rest}, index, reply);
}

static qrt_status release(struct lock_table *t, const struct held_lock *lock) {
    tree_delete(&t->names, lock->name);
    tree_delete(&t->by_token, token_key(&lock->token));
    return QRT_OK;
}

qrt_status lock_table_apply(struct lock_table *t, uint64_t index, const struct coordination *c, struct buffer *reply) {
    struct held_lock lock;
    bool held = lock_table_find(t, c->token, &lock);
    switch (c->kind) {
    case COORDINATION_LOCK: return take(t, index, c, reply);
    case COORDINATION_RENEW:
        if (held) return grant(t, lock, index, reply);
        buffer_append(reply, &c->token, sizeof c->token);
        return QRT_EFENCED;
    case COORDINATION_UNLOCK: return held ? release(t, &lock) : QRT_ENOTFOUND;
    case COORDINATION_EXPIRE: return held && lock.renewed <= c->index ? release(t, &lock) : QRT_ENOTFOUND;
    default: return QRT_EINVAL;
    }
}

void lock_table_open(struct lock_table *t, uint8_t level, uint64_t life, uint64_t epoch) {
    uint64_t next = (t->last_token >> LOCK_EPOCH_SHIFT) + 1;
    if (level > t->level) t->level = level;
    if (!lock_table_predates(t, life)) return;
    lock_table_free(t);
    if (epoch < next || epoch > EPOCH_MAX) epoch = next;
    *t = (struct lock_table){.level = t->level, .last_token = epoch << LOCK_EPOCH_SHIFT, .life = life};
}

/* ---- copies ---- */

void lock_table_free(struct lock_table *t) {
    tree_free(&t->by_token);
    tree_free(&t->names);
    bindings_free(&t->bindings);
}

void lock_table_clone(struct lock_table *to, const struct lock_table *from) {
    *to = *from;
    tree_clone(&to->by_token, &from->by_token);
    tree_clone(&to->names, &from->names);
    bindings_clone(&to->bindings, &from->bindings);
}

uint64_t lock_table_fold(uint64_t hash, const struct lock_table *t) {
    if (!t->level) return hash;
    if (t->level >= KV_MANY_KEYS) hash = hash_fold(hash, tree_fingerprint(&t->bindings.token_of));
    return hash_fold(hash_fold(hash_fold(hash, t->last_token), t->life), tree_fingerprint(&t->by_token));
}

/* u64 last token, u64 life, the locks by token, from KV_MANY_KEYS on the tokens by key, u64 hash of it all. */
void lock_table_write(const struct lock_table *t, struct buffer *out) {
    uint64_t hash = lock_table_fold(0, t);
    buffer_append(out, &t->last_token, sizeof t->last_token);
    buffer_append(out, &t->life, sizeof t->life);
    tree_write(&t->by_token, out);
    if (t->level >= KV_MANY_KEYS) tree_write(&t->bindings.token_of, out);
    buffer_append(out, &hash, sizeof hash);
}

static bool read_bindings(struct lock_table *t, const struct tree *pairs, struct reader *in) {
    struct tree stored = {0};
    struct tree_cursor cursor;
    struct bytes key, token, unused;
    bool sound = tree_read(&stored, in, COMMAND_KEY_MAX, sizeof(uint64_t));
    for (tree_seek(&stored, (struct bytes){0}, &cursor); sound && tree_next(&cursor, &key, &token);) {
        struct reader r = reader_of(token);
        sound = tree_get(&t->by_token, token, &unused) && tree_get(pairs, key, &unused);
        if (sound) bindings_set(&t->bindings, key, read_u64(&r));
    }
    tree_free(&stored);
    return sound;
}

bool lock_table_read(struct lock_table *t, uint8_t level, const struct tree *pairs, struct reader *in) {
    struct tree_cursor cursor;
    struct held_lock lock;
    t->level = level;
    t->last_token = read_u64(in);
    t->life = read_u64(in);
    if (!tree_read(&t->by_token, in, sizeof lock.token, RECORD_HEAD + COMMAND_KEY_MAX)) return false;
    for (tree_seek(&t->by_token, (struct bytes){0}, &cursor); lock_table_next(&cursor, &lock);) {
        if (!ttl_is_valid(lock.ttl_ns) || lock.token > t->last_token || lock_table_holds(t, lock.name)) return false;
        tree_put(&t->names, lock.name, (struct bytes){0});
    }
    if (level >= KV_MANY_KEYS && !read_bindings(t, pairs, in)) return false;
    return read_u64(in) == lock_table_fold(0, t) && !in->failed;
}
