/* Counts what the clients of a history saw. Each look reads only new and pending operations. */
#pragma once

#include "base/percentile.h"
#include "record/history/history.h"

struct served {
    bool any_ok;
    struct endings endings;
    struct ranked latencies; /* of the successes, from when they were to begin */
    int64_t last_ok;         /* history_tally.tried when the latest success ended */
    int64_t gap;             /* the most that clients have tried for a success */
};

struct history_tally {
    int64_t from;                   /* operations that end earlier do not count; set it before the first look */
    bool steady;                    /* a load began before `from`, and still runs */
    size_t seen, unsent;            /* how many of the history's operations, and of its unsent ones, have been read */
    size_t waits;                   /* likewise */
    uint64_t dropped, dropped_open; /* by the history; those of them that were pending then */
    size_t *open;                   /* the operations that were pending at the last look */
    size_t open_count, open_capacity;
    int64_t idle_until;                 /* the end of the last period in which no known operation was due */
    struct history_tally *at_load;      /* as it was when the last load began, without latencies; may be NULL */
    struct served all;                  /* dropped operations count here, but have no latency */
    struct served of[HISTORY_LAST + 1]; /* by enum history_function */
    int64_t last;                       /* when the last operation ended, in any way */
    bool last_was_ok;
    int64_t tried, tried_at; /* for how long some operation was due or open, until that time */
    struct tally_load {      /* the latest load */
        int64_t since;
        uint64_t before; /* operations until then */
        bool idles;      /* its clients pause between operations */
    } load;
};

void tally_look(struct history_tally *t, const struct history *h); /* always at the same history */
void tally_begin_load(struct history_tally *t, const struct history *h, int64_t now, bool idles);
void tally_clone(struct history_tally *to, const struct history_tally *from);
void tally_free(struct history_tally *t);

/* These are as of the last look, and negative if they are undefined. s is part of t. */
double served_share(const struct served *s); /* of the ended operations, those that are ok */
/* The count, divided by the seconds in which clients tried. */
double tally_rate(const struct history_tally *t, uint64_t count, const struct history *h, int64_t now);
/* The longest time in which some operation was due or open and none succeeded, in seconds. If `from` is 0, the wait
 * for the first success is left out: it is the start of the cluster. */
double tally_unavailable(const struct history_tally *t, const struct served *s, const struct history *h, int64_t now);
