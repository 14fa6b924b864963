/* Counts the reads that miss a write which was acknowledged before they began.
 *
 * A read is stale if each write that can explain its result had ended before such a write began. So a read is never
 * stale if it returns one of two overlapping writes, or a write of unknown outcome. Each look reads only new and pending
 * operations. */
#pragma once

#include "base/lookup.h"
#include "record/history/history.h"

struct stale_entry {
    uint64_t hash;
    /* Of a key: 1 + the position at which the latest of its acknowledged writes began. Of a value of a key: 1 + that
     * at which its latest write was acknowledged. 0: there is no such write. */
    uint64_t position;
    uint64_t open; /* of a value: writes that have not ended, or may yet take effect */
};

struct stale_open {
    size_t operation;
    uint64_t newest; /* of a read: the position of its key when it began */
};

struct stale_reads { /* begins as zero, except `from` */
    int64_t from;    /* reads that end earlier do not count */
    uint64_t reads, count;
    bool unknown; /* the operations do not show what each read has missed */
    size_t seen;
    ARRAY(struct stale_open) open;
    ARRAY(struct stale_entry) entries;
    struct lookup places;
    ARRAY(uint32_t) appended; /* the sizes that appended values have had */
};

void stale_reads_look(struct stale_reads *s, const struct history *h);
void stale_reads_clone(struct stale_reads *to, const struct stale_reads *from);
void stale_reads_free(struct stale_reads *s);
