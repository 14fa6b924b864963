/* The time in which clients asked for service, and the outages that they saw in it. These give the measures `goodput`,
 * `availability` and `unavailable`.
 *
 *  1. A gap begins with the first request after a success, and ends with the next success. It includes the clients'
 *     pauses between their failures, and their wait for the first session of a load. Each part has its own (parts.h).
 *     A request that a later one has overtaken was only slow or lost, and begins no further gap.
 *  2. A gap is an outage if it is longer than an ordinary answer takes. The caller says how long that is in the whole
 *     run. It is longer while a load's requests succeed slowly: a slow network is no series of outages.
 *  3. Time is observed while a load runs, or an operation is open. The idle time before a load is not: it ends a gap,
 *     and is neither an outage nor service. The pause before a call of the user is observed, unless an outage may have
 *     ended at any time in it. Past a load's duration, time is observed only up to a success.
 *  4. A kind of operation has its own gaps. The outages of all operations count for it too, because a client that waits
 *     for a get tries no put.
 *  5. A wait for a change is no request for service. */
#pragma once

#include "cluster/figures/parts.h"

#define OUTAGE_LEAST_NS 10000000 /* a shorter gap is never an outage */
#define OUTAGE_SLOWER 3          /* an outage takes so many times an ordinary answer */

struct period {
    int64_t from, to;
};

struct periods {
    ARRAY(struct period);
};

struct gaps {
    struct periods kept; /* those that may be outages, in order */
    int64_t longest;
    int64_t since;  /* when the present gap began; without one, when the last ended */
    int64_t served; /* when the newest request that has succeeded was sent */
    int64_t round;  /* when the present round began: with the success of a request that was sent in the round before */
    int64_t fastest[2]; /* the fastest answers of these two rounds; 0: a request has failed, or was of no load */
    bool open;
};

struct part_gaps {
    struct gaps of[HISTORY_LAST + 1]; /* by enum history_function; 0: of all operations */
};

struct outages {    /* begins as zero, except the first two */
    int64_t from;   /* earlier time does not count */
    int64_t pause;  /* of a named workload: a longer time without a request is not observed. Else 0 */
    int64_t read;   /* all that happened earlier has been read */
    size_t invoked; /* operations whose beginnings have been read */
    size_t ended_loads;
    ARRAY(size_t) open; /* those of them whose ends have not */
    size_t busy;        /* open operations and running loads */
    int64_t since;      /* when `busy` last changed from or to 0 */
    int64_t observed;   /* until then */
    int64_t demanded;   /* the time since then is observed up to here, at least */
    bool begun;
    ARRAY(struct part_gaps) parts;
};

/* That time, or the end of the load's duration if it is earlier. Accepts the load 0. */
int64_t demand_until(const struct history *h, uint32_t load, int64_t time);

/* Reads the history as far as no pending operation can change the result. */
void outages_read(struct outages *o, const struct history *h, const struct parts *parts);
/* A copy that has read all the rest, and in which all gaps end now. */
void outages_until(struct outages *to, const struct outages *from, const struct history *h, const struct parts *parts,
                   int64_t now);
void outages_clone(struct outages *to, const struct outages *from);
void outages_free(struct outages *o);

struct downtime {
    int64_t total, longest; /* the longest gap may be too short for an outage */
};
struct outage_query {
    size_t part;
    uint8_t function;       /* 0: all operations */
    int64_t usual, overall; /* the longest gaps that are no outages: of that function, and of all operations */
};
struct downtime outages_sum(const struct outages *o, struct outage_query q);
