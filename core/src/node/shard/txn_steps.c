/* See txn_steps.h. */
#include "node/shard/txn_steps.h"

#include "machine/command.h"

size_t txn_steps_conflicts(struct bytes steps, const struct tree *pairs) {
    struct transaction_step s;
    struct bytes value;
    size_t count = 0;
    for (struct reader r = reader_of(steps); transaction_step_next(&r, &s);) {
        if (s.kind == STEP_ABSENT) count += tree_get(pairs, s.key, &value);
        if (s.kind == STEP_IS) count += !tree_get(pairs, s.key, &value) || !bytes_equal(value, s.value);
    }
    return count;
}

/* The value after the writes so far. NULL data: the key is absent. */
static struct bytes value_to_be(const struct tree *pairs, const struct tree *writes, struct bytes key) {
    struct bytes found;
    if (!tree_get(writes, key, &found)) return tree_get(pairs, key, &found) ? found : (struct bytes){0};
    struct transaction_step write = txn_steps_write(key, found);
    return write.kind == STEP_DELETE ? (struct bytes){0} : write.value;
}

static void collect_write(struct tree *writes, uint8_t kind, struct bytes key, struct bytes value) {
    tree_put(writes, key, bytes_of(&kind, sizeof kind));
    if (kind != STEP_DELETE) tree_append(writes, key, value);
}

static void collect_put(const struct transaction_step *s, struct tree *writes) {
    struct bytes record;
    bool deleted = tree_get(writes, s->key, &record) && txn_steps_write(s->key, record).kind != STEP_APPEND;
    collect_write(writes, deleted ? STEP_PUT : STEP_APPEND, s->key, s->value);
}

static qrt_status collect_append(const struct transaction_step *s, const struct tree *pairs, struct tree *writes) {
    struct bytes before = value_to_be(pairs, writes, s->key), record;
    if (before.size + s->value.size > COMMAND_VALUE_MAX) return QRT_ETOOLARGE;
    if (!tree_get(writes, s->key, &record))
        collect_write(writes, STEP_APPEND, s->key, before);
    else if (!before.data)
        collect_write(writes, STEP_PUT, s->key, before);
    tree_append(writes, s->key, s->value);
    return QRT_OK;
}

static qrt_status run_txn_step(const struct transaction_step *s, const struct tree *pairs, struct tree *writes,
                               struct buffer *reply) {
    if (s->key.size > COMMAND_KEY_MAX || s->value.size > COMMAND_VALUE_MAX) return QRT_EINVAL;
    if (s->kind == STEP_APPEND) return collect_append(s, pairs, writes);
    if (s->kind == STEP_PUT) collect_put(s, writes);
    if (s->kind == STEP_DELETE) collect_write(writes, s->kind, s->key, s->value);
    if (s->kind == STEP_READ) transaction_found_write(value_to_be(pairs, writes, s->key), reply);
    return reply->size <= TRANSACTION_SIZE_MAX ? QRT_OK : QRT_ETOOLARGE;
}

qrt_status txn_steps_run(struct bytes steps, const struct tree *pairs, struct tree *writes, struct buffer *reply) {
    struct transaction_step s;
    struct reader r = reader_of(steps);
    qrt_status status = QRT_OK;
    while (!status && transaction_step_next(&r, &s)) status = run_txn_step(&s, pairs, writes, reply);
    if (r.failed) status = QRT_EINVAL;
    if (status) buffer_clear(reply);
    return status;
}
