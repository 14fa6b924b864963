/* When a node takes a checkpoint, and how much of its log it keeps after it.
 *
 * Every node keeps the last snapshot_keep entries. A leader also keeps what a member needs next. Otherwise a busy log
 * would overtake each snapshot on its way, and the member would never catch up (etcd#2698, tikv#424). The entries
 * for a member are bounded in bytes, because it may be dead. Beyond the bound, none are kept for it. */
#pragma once

#include "protocol/shared/log.h"

#define CHECKPOINT_LARGE (UINT64_C(1) << 20)

/* Whether a node that has applied its log so far takes a checkpoint. Its last one has the index `saved`, and `size` bytes.
 *
 * A checkpoint is due after enough entries or enough bytes. Without the byte limit, overwriting one key with large values
 * would fill memory and disk. After a large checkpoint, the next also waits for entries of half its size. Otherwise a
 * growing store would be rewritten again and again, in quadratic total time. */
static inline bool compaction_is_due(const struct log *log, uint64_t applied, uint64_t saved, uint64_t size,
                                     int64_t snapshot_threshold, int64_t snapshot_bytes) {
    bool many = applied >= saved + (uint64_t)snapshot_threshold;
    if (!many && log->last_end - log->base_end < (uint64_t)snapshot_bytes) return false; /* the common case */
    uint64_t since = saved > log->base ? saved : log->base,
             bytes = applied > since ? log_bytes(log, since, applied) : 0;
    return (many || bytes >= (uint64_t)snapshot_bytes) && (size < CHECKPOINT_LARGE || bytes >= size / 2);
}

struct compaction {
    const struct log *log;
    uint64_t index, size;    /* of the new snapshot; the log must know the index */
    uint64_t snapshot_bytes; /* the option */
    uint64_t to;             /* the result: the log may forget the entries up to here */
};

struct compaction_member {
    uint64_t has; /* it has, or is being sent a snapshot of, everything up to here */
    bool lags;    /* it has needed a snapshot, and has not caught up since */
    bool learns;  /* it is a learner */
    bool heard;   /* within the last election timeout */
};

struct compaction compaction_begin(const struct log *log, uint64_t index, uint64_t size, int64_t snapshot_keep,
                                   int64_t snapshot_bytes);
void compaction_spare(struct compaction *c, struct compaction_member m);
