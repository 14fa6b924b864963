/* Counts what the clients of a history saw. Each look reads only new and pending operations. */
#pragma once

#include "base/array.h"
#include "base/percentile.h"
#include "cluster/figures/outages.h"

struct served {
    struct endings endings;
    struct ranked latencies; /* of the successes, from when they were to begin */
    struct ranked answers;   /* the same, from when they began */
};

struct history_tally {
    int64_t from;                   /* operations that end earlier do not count; set it before the first look */
    bool steady;                    /* a load began before `from`, and still runs */
    bool no_outages;                /* the caller needs none; likewise set before the first look */
    size_t seen, unsent;            /* how many of the history's operations, and of its unsent ones, have been read */
    size_t waits;                   /* likewise */
    uint64_t dropped, dropped_open; /* by the history; those of them that were pending then */
    ARRAY(size_t) open;             /* the operations that were pending at the last look */
    struct served all;              /* dropped operations count here, but have no latency */
    struct served of[HISTORY_LAST + 1]; /* by enum history_function */
    int64_t last;                       /* when the last operation ended, in any way */
    struct outages outages;
    struct tally_load { /* the latest load */
        int64_t since;
        uint64_t before; /* operations until then */
        int64_t pause;   /* the mean time between two operations of a client; 0: it does not pause */
        bool runs;       /* false: the operations are the user's own calls */
    } load;
};

void tally_look(struct history_tally *t, const struct history *h); /* always at the same history */
void tally_begin_load(struct history_tally *t, const struct history *h, int64_t now, int64_t pause);
void tally_clone(struct history_tally *to, const struct history_tally *from);
void tally_free(struct history_tally *t);

/* These are as of the last look, and negative if they are undefined. s is part of t. */
double served_share(const struct served *s); /* of the ended operations, those that are ok */
/* The count, divided by the seconds in which clients tried. */
double tally_rate(const struct history_tally *t, uint64_t count, const struct history *h, int64_t now);
/* The outages of the operations with that function; 0: of all. `observed` is 0 if no such operation was tried. */
struct downtime tally_downtime(const struct history_tally *t, uint8_t function, const struct history *h, int64_t now);
