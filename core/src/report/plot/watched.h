/* What a plot learns from a rerun, because the trace has only hashes and the history has no locks. cluster/reports/plot_watch.c
 * fills it. Numbers of events are those of the trace. */
#pragma once

#include "base/array.h"
#include "record/history/history.h"

#define NO_EVENT UINT64_MAX
#define WATCHED_LOCKS_MAX 200 /* calls, and holds; with more, none are told */

enum watched_life { WATCHED_UP, WATCHED_PAUSED, WATCHED_DOWN };

struct watched_change { /* of a replica */
    uint64_t event;     /* the last of its step */
    uint16_t node;
    enum watched_life life;
    struct buffer values; /* a string for each sibling */
};

struct watched_answer {  /* what the history lacks of one of its operations */
    uint64_t token;      /* that fences it; 0: it has none */
    struct buffer reply; /* of a versioned store: strings, the context and then each sibling */
};

struct watched_call { /* for a lock */
    uint16_t client;
    const char *verb;     /* "lock", "unlock" or "renew" */
    struct buffer name;   /* if it takes the lock */
    uint64_t token;       /* that it names, or has got */
    int64_t start, end;   /* end INT64_MAX: it has not ended */
    uint64_t first, last; /* its events */
    qrt_status status;
};

struct watched_hold { /* of a lock, on the node that has applied most */
    struct buffer name;
    uint64_t token;
    uint64_t first, last; /* events; last NO_EVENT: it is still held */
    char owner[32];       /* "": not known */
    const char *ending;   /* "expired", "released" or "free" */
};

struct watched_run {
    bool has_values; /* the clients use one key, and `changes` are those of its value */
    ARRAY(struct watched_change) changes;
    ARRAY(struct watched_answer) answers; /* by the operation's number */
    ARRAY(struct watched_call) calls;
    ARRAY(struct watched_hold) holds;
};

/* Whether there are calls of clients, and all of them read or write the same key. A register's key is empty. */
bool plot_one_key(const struct history *h, struct bytes *key);
