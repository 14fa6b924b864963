/* The outages that the clients of a history see, for the measures `availability` and `unavailable`.
 *
 *  1. A gap begins with the first request after a success, and ends with the next success. It includes the clients'
 *     pauses between their failures, and their waits for sessions.
 *  2. A gap is an outage if it is longer than an ordinary answer takes. The caller says how long that is.
 *  3. The idle time before a load is not observed. It ends a gap, and is neither an outage nor service. Pauses between
 *     the user's own calls count as a load's do, except one in which an outage may have ended at any time.
 *  4. A kind of operation has its own gaps. The outages of all operations count for it too, because a client that waits
 *     for a get tries no put. */
#pragma once

#include "base/array.h"
#include "record/history/history.h"

#define OUTAGE_LEAST_NS 10000000 /* a shorter gap is never an outage */

struct period {
    int64_t from, to;
};

struct gaps {
    ARRAY(struct period) kept; /* those that may be outages, in order */
    int64_t longest;
    bool open; /* the present gap has a failure, and began at `since` */
    int64_t since;
    int64_t served; /* when the last gap ended */
    uint64_t order; /* operations from this position in the history on began after the last success */
    size_t next;    /* the first of them, as far as it was sought */
};

struct outages {                      /* begins as zero */
    int64_t from;                     /* earlier time does not count */
    int64_t seen;                     /* clients were observed until then */
    int64_t unobserved;               /* between `from` and `seen` */
    int64_t pause;                    /* the longest time without a request that is a part of the load */
    int64_t load;                     /* when the latest load began */
    bool by_hand;                     /* no load runs */
    struct gaps of[HISTORY_LAST + 1]; /* by enum history_function; 0: of all operations */
};

/* The clients at some moment. */
struct demand {
    int64_t time;
    int64_t oldest;  /* when the oldest operation that had not ended before was invoked; INT64_MAX: all had ended */
    int64_t waiting; /* history.waiting_ns */
};

/* Call it for the operations in the order of their ends. */
void outages_end(struct outages *o, const struct history *h, const struct history_operation *op, struct demand d);
void outages_begin_load(struct outages *o, struct demand d);
void outages_clone(struct outages *to, const struct outages *from);
void outages_free(struct outages *o);

struct downtime {
    int64_t observed, total, longest; /* the longest gap may be too short for an outage */
};
struct outage_query {
    uint8_t function;       /* 0: all operations */
    bool pending;           /* such an operation has not ended */
    int64_t usual, overall; /* the longest gaps that are no outages: of that function, and of all operations */
};
struct downtime outages_measure(const struct outages *o, const struct history *h, struct outage_query q,
                                struct demand now);
