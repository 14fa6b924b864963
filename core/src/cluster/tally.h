/* Counts the outcomes of a history's operations incrementally: each look reads only new and pending operations. */
#pragma once

#include "base/percentile.h"
#include "history/history.h"

struct history_tally {
    size_t seen;                    /* how many operations have been read or dropped */
    uint64_t dropped, dropped_open; /* by the history; those of them that were pending then */
    size_t *open;                   /* those of them that were pending then */
    size_t open_count, open_capacity;
    size_t outcomes[4],
        functions[HISTORY_CALL + 1]; /* by enum history_outcome and history_function; pending ones too */
    size_t committed, conflicts;     /* of transactions */
    struct ranked latencies;         /* of those that ended ok */
    int64_t last;                    /* when the last operation ended, with any outcome */
};

/* Always of the same history. Dropped operations count, but have no latency. */
void tally_look(struct history_tally *t, const struct history *h);
void tally_free(struct history_tally *t);
