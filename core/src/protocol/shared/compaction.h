/* How much of its log a node keeps after a checkpoint.
 *
 * Every node keeps the last snapshot_keep entries. A leader also keeps what a member needs next. Otherwise a busy log
 * would overtake each snapshot on its way, and the member would never catch up (etcd#2698, tikv#424). The entries
 * for a member are bounded in bytes, because it may be dead. Beyond the bound, none are kept for it. */
#pragma once

#include "protocol/shared/log.h"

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
