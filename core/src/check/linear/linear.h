/* Linearizability of a history (Herlihy and Wing 1990), by Wing and Gong's search as improved by Lowe
 * (2017): depth-first over a doubly linked list of calls and returns, with memoised (linearised set, state)
 * pairs, partitioned by key (Horn and Kroening 2015). The search is resumable: it comes back after a slice
 * of work, so that a caller can show progress or give up, and it honours its budget in time and memory
 * exactly: when that is spent the verdict is unknown, with the longest legal prefix found.
 *
 * The first bad event is the first return such that the history up to it is not linearizable, given what the
 * operations that overlap it returned later. */
#pragma once

#include "check/verdict.h"
#include "record/history/history.h"

#define LINEARIZABILITY_SAYS "every client sees one copy of the data that changes in real-time order"

enum linear_model {
    LINEAR_CAS_REGISTER = 1, /* read, write, cas on one register */
    LINEAR_APPEND_KV = 2,    /* get, put, append on keys: partitioned */
    LINEAR_KV = 3,           /* get, put, delete, append, cas on keys: partitioned; absent is a state */
    LINEAR_COUNTER = 4,      /* add, read */
    LINEAR_LOCK = 5,         /* acquire, release on names: partitioned */
};

#define LINEAR_COPIES 1.5 /* what a check needs before its search, in sizes of the history */

struct linear_options {
    enum linear_model model;
    struct bytes initial; /* the register's or key's first value; NULL data: nil (absent) */
    bool any;             /* registers and keys may have any initial value */
    double seconds;       /* CPU time of the calling thread; <= 0: no limit */
    size_t memory;        /* bytes for memoised states; 0: 256 MiB */
    bool search;          /* search without zones, so that tests can compare the two */
    bool scans_checked;   /* by the caller, so the evidence counts them */
    bool wants_answers;   /* a history without any answer proves nothing: the verdict is unknown */
    uint64_t room;        /* bytes that the process can spare beside LINEAR_COPIES of the history; 0: any number */
    uint32_t lanes;       /* for tests: the threads of the first pass, also for a short history; 0: see lanes.h */
};

struct linear_result {
    enum verdict verdict;
    size_t bad;         /* violated: first operation whose return no order explains; else SIZE_MAX */
    uint64_t bad_event; /* violated: position of that return among the events; else UINT64_MAX */
    size_t *prefix;     /* the longest legal order found, of the offending (or largest) partition */
    size_t prefix_count;
    struct bytes key;          /* the offending partition's key */
    size_t partitions, states; /* work done */
    size_t judged;             /* answered operations that took part, in the partitions that were decided */
    char evidence[200];        /* "412 operations on 7 keys; not judged: 3 scans" */
    double seconds;
    char explanation[512]; /* one or two sentences for people: what was read, what could have been */
};

struct linear; /* a check under way */

/* h must not change until the first linear_step has returned. That step clones what the check still needs. */
struct linear *linear_new(const struct history *h, const struct linear_options *options);
/* Works for about `slice_ns` of wall time; true when the verdict is final. */
bool linear_step(struct linear *l, int64_t slice_ns);
const struct linear_result *linear_result(const struct linear *l);
void linear_free(struct linear *l);
/* An operation in words, with its answer and its place in the history. */
void linear_name(const struct history *h, size_t number, struct buffer *out);
/* Whether a counter can have this value. */
bool linear_is_count(struct bytes text);
const char *linear_model_name(enum linear_model model);
