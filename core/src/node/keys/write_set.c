/* See write_set.h. */
#include "node/keys/write_set.h"

#include "machine/coordination.h"
#include "node/shard/txn_commands.h"

bool write_set_of(struct bytes command, struct write_set *set) {
    struct command plain;
    struct coordination c;
    struct txn_command o;
    if (command_decode(coordination_unfenced(command), &plain) && !command_is_read(plain.operation))
        *set = (struct write_set){WRITES_KEY, plain.key};
    else if (coordination_decode(command, &c) && c.kind == COORDINATION_DELETE_PREFIX)
        *set = (struct write_set){WRITES_PREFIX, c.rest};
    else if (txn_command_read(command, &o) && o.kind == TRANSACTION_ALONE)
        *set = (struct write_set){WRITES_STEPS, o.steps};
    else
        return false;
    return true;
}

static bool take_written_key(struct bytes *steps, struct bytes *key) {
    struct transaction_step s;
    for (struct reader r = reader_of(*steps); transaction_step_next(&r, &s);) {
        if (!step_writes(s.kind)) continue;
        *steps = bytes_of(r.at, reader_left(&r));
        *key = s.key;
        return true;
    }
    return false;
}

bool write_set_has(struct write_set set, struct bytes key) {
    if (set.form == WRITES_KEY) return bytes_equal(key, set.data);
    if (set.form == WRITES_PREFIX) return key_has_prefix(key, set.data);
    for (struct bytes written; take_written_key(&set.data, &written);)
        if (bytes_equal(key, written)) return true;
    return false;
}

void write_set_seek(struct write_set set, const struct tree *among, struct write_set_cursor *cursor) {
    cursor->left = set;
    cursor->done = false;
    if (set.form == WRITES_PREFIX) tree_seek(among, set.data, &cursor->among);
}

bool write_set_next(struct write_set_cursor *cursor, struct bytes *key) {
    struct write_set *left = &cursor->left;
    struct bytes value;
    if (left->form == WRITES_STEPS) return take_written_key(&left->data, key);
    if (left->form == WRITES_PREFIX) return tree_next(&cursor->among, key, &value) && key_has_prefix(*key, left->data);
    if (cursor->done) return false;
    cursor->done = true;
    *key = left->data;
    return true;
}
