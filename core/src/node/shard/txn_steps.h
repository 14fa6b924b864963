/* What the steps of a transaction do to a tree of keys, with shards and without. Nothing here changes that tree. */
#pragma once

#include "machine/tree.h"
#include "node/shard/txn_commands.h"

/* Counts the comparisons that fail. They see none of the transaction's writes. */
size_t txn_steps_conflicts(struct bytes steps, const struct tree *pairs);
/* Runs the reads into the empty `reply`, and collects the writes by key in `writes`, which the caller frees in any
 * case. After QRT_EINVAL or QRT_ETOOLARGE the reply is empty, and nothing must be written. */
qrt_status txn_steps_run(struct bytes steps, const struct tree *pairs, struct tree *writes, struct buffer *reply);
/* Reads a record of `writes`. The value is the key's whole new value. STEP_PUT: a step has deleted the key before;
 * STEP_APPEND: no step has, so the key keeps its binding to a lock. */
static inline struct transaction_step txn_steps_write(struct bytes key, struct bytes record) {
    return (struct transaction_step){record.data[0], key, bytes_of(record.data + 1, record.size - 1)};
}
