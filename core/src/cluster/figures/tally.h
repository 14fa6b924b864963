/* Counts what the clients of a history saw. Each look reads only new and pending operations. */
#pragma once

#include "base/percentile.h"
#include "cluster/figures/outages.h"

struct served {
    struct endings endings;
    struct ranked latencies; /* of the successes, from when they were due */
    struct ranked answers;   /* the same, from when they began */
};

struct history_tally {
    struct tally_scope { /* set before the first look */
        uint32_t load;   /* only its operations count; 0: all do */
        int64_t from;    /* operations that end earlier do not count */
        int64_t pause;   /* see struct outages */
        bool outages;    /* it finds them. A tally of no single load does so in any case */
    } scope;
    size_t seen, unsent;            /* how many of the history's operations, and of its unsent ones, have been read */
    uint64_t dropped, dropped_open; /* by the history; those of them that were pending then */
    ARRAY(size_t) open;             /* the operations that were pending at the last look */
    struct served all;              /* dropped operations count here, but have no latency */
    struct served of[HISTORY_LAST + 1]; /* by enum history_function */
    int64_t served;                     /* when the latest success ended */
    struct outages outages;
    struct parts parts;
};

void tally_look(struct history_tally *t, const struct history *h); /* always at the same history */
void tally_clone(struct history_tally *to, const struct history_tally *from);
void tally_free(struct history_tally *t); /* keeps its scope */

/* The window of the latest load: from its beginning to its end, or to now. Without a load, the whole run. */
struct period load_window(const struct history *h, int64_t now);

/* These are as of the last look, and negative if they are undefined. s is part of t. */
double served_share(const struct served *s); /* of the ended operations, those that are ok */

struct service {
    double seconds;      /* in which clients asked for service */
    double availability; /* the share of them outside outages. A part counts by its share of the keys */
    double unavailable;  /* the longest outage of any part, in seconds */
};
/* Of the operations with that function; 0: of all. */
struct service tally_service(struct history_tally *t, uint8_t function, const struct history *h,
                             const struct runtime_config *config, int64_t now);
