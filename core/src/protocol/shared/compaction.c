/* See compaction.h. */
#include "protocol/shared/compaction.h"

#include "protocol/shared/flow.h"

#define SNAPSHOT_SMALL (64u * 1024u) /* such a snapshot is no dearer than one message of entries */

static uint64_t larger(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

struct compaction compaction_begin(const struct log *log, uint64_t index, uint64_t size, int64_t snapshot_keep,
                                   int64_t snapshot_bytes) {
    uint64_t keep = (uint64_t)snapshot_keep, to = larger(index > keep ? index - keep : 0, log->base);
    while (to < index && log_bytes(log, to, index) > (uint64_t)snapshot_bytes / 4) to++;
    return (struct compaction){log, index, size, (uint64_t)snapshot_bytes, to};
}

/* When a transfer begins, the log may have grown since its snapshot by snapshot_bytes, or by half of that snapshot. It
 * grows by less than the snapshot while that travels, if the member can catch up at all. Other members that answer are
 * spared a snapshot while their entries cost less. */
static uint64_t bytes_for(const struct compaction *c, struct compaction_member m) {
    if (m.lags) return 2 * c->size + larger(c->snapshot_bytes, FLOW_MOST_BYTES);
    return larger(m.learns ? c->snapshot_bytes / 4 : 0, m.heard && c->size > SNAPSHOT_SMALL ? c->size : 0);
}

void compaction_spare(struct compaction *c, struct compaction_member m) {
    if (m.has >= c->log->base && m.has < c->to && log_bytes(c->log, m.has, c->index) <= bytes_for(c, m)) c->to = m.has;
}
