/* Records the messages that die with a process, which cannot do that itself. The merge of the journals knows which
 * messages are in flight.
 *
 *  1. Those to a node are dropped at its crash. Its next process ignores them.
 *  2. Those from it may still arrive. They are dropped once their receiver has settled that crash (net/board.h). */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "runtime/runtime.h"

struct live;

struct flight {
    uint64_t id;      /* 0: it has landed */
    int64_t orphaned; /* when its sender crashed, or 0 */
    uint16_t from, to;
};

struct fates {
    ARRAY(struct flight) flights;
    struct lookup by_id;
    size_t landed;
    bool has_orphans;
    struct runtime_counts counts;
};

void fates_emit(struct live *l, const qrt_event *e); /* in place of trace_emit */
/* settled: by receiver, as it was before the merge that has reached `horizon`. */
void fates_settle(struct live *l, const int64_t *settled, int64_t horizon);
void fates_free(struct fates *f);
