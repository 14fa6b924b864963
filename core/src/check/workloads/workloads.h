/* Whether a history keeps the promise of its workload. The workloads and their names are those of Jepsen and Maelstrom.
 * A checker sees the history alone, so the nodes may be programs, classes, or a system that was tested elsewhere.
 * The table in check/histories/models.c names the checker of each workload.
 *
 *   trial.c       what all checkers share: texts as numbers, findings, counts
 *   answers.c     echo, unique-ids
 *   sets.c        broadcast, g-set, set-full, set
 *   counters.c    g-counter, pn-counter, counter-bounds
 *   bank.c        bank
 *   logs.c        kafka
 *   stores.c      lin-kv, txn-list-append, txn-rw-register: what they add to check/linear/ and check/transactions/
 *   programs.c    registers without real time, for sequential.c and causal.c
 *
 * Invariants
 *  1. A verdict is ok only if an answer was judged that could have been wrong. Otherwise it is unknown.
 *  2. A request that does not fit the model is an error. An answer that does not fit is a violation.
 *  3. Memory grows in proportion to the history, and so does time, except for sorting. Searches and vector clocks have a budget. */
#pragma once

#include "base/status.h"
#include "check/verdict.h"
#include "record/history/history.h"

#define WORKLOADS_COPIES 3 /* about what a check needs, in sizes of the history */
enum { WORKLOADS_KINDS_MAX = 16, WORKLOADS_ELEMENTS_MAX = 32, WORKLOADS_QUANTILES = 5 };
extern const char *const workloads_quantiles[WORKLOADS_QUANTILES]; /* "0", "0.5", "0.95", "0.99", "1" */

struct workloads_options { /* as in struct model_choice */
    const char *model, *initial;
    double seconds;
    size_t memory;
    bool settles; /* Quorate ran the workload, so no add could take effect after the final reads had begun */
};

struct trial;
struct workloads_checker {
    qrt_status (*judge)(struct trial *t);
    enum { ALL_KEYS, EACH_KEY } keys; /* whether it is called once, or for each key by itself */
    const char *unit, *things;        /* of its evidence: "3 reads of 7 elements"; things may be NULL */
    const char *idle;                 /* why there was nothing to judge */
    const char *allows;               /* what other definitions of the model forbid, or NULL */
};

/* All findings of one kind. */
struct workloads_anomaly {
    const char *name; /* "lost"; lives as long as the process */
    size_t count;
    char *elements[WORKLOADS_ELEMENTS_MAX]; /* what the first findings are about, as EDN */
    size_t element_count;
    size_t operations[2]; /* the one that shows the first finding, and the one that it contradicts, or SIZE_MAX */
    char *text;           /* the first finding in words */
};

struct workloads_count {
    const char *name; /* "lost-count" */
    uint64_t value;
};

struct workloads_result {
    enum verdict verdict;
    bool idle;          /* unknown only because too few operations have succeeded */
    size_t judged;      /* operations */
    char evidence[200]; /* "87 elements in 113 reads, 5 of them final" */
    char *text;         /* violated: a line for each anomaly; unknown: why; otherwise a remark, or "" */
    size_t bad;         /* violated: the operation that shows the first anomaly; else SIZE_MAX */
    struct workloads_anomaly anomalies[WORKLOADS_KINDS_MAX];
    size_t anomaly_count;
    struct workloads_count counts[WORKLOADS_KINDS_MAX];
    size_t count_count;
    /* From an element's acknowledgement, or the first read that had it, to the start of the last read without it. */
    bool has_latencies;
    int64_t stable_ms[WORKLOADS_QUANTILES];
    size_t invoked, ok; /* operations; their ratio is the availability */
    double seconds;
};

/* QRT_EPARSE names the request that does not fit the model. QRT_MORE: Ctrl-C ended the check (base/interrupt.h). There
 * is a result to free only after QRT_OK. */
qrt_status workloads_check(const struct history *h, const struct workloads_checker *checker,
                           const struct workloads_options *options, struct workloads_result *out, struct error *e);
void workloads_free(struct workloads_result *r);
/* Fills in only `invoked` and `ok`. */
void workloads_availability(const struct history *h, struct workloads_result *out);
/* Counts, stable latencies and availability, each on a line. */
void workloads_print_measures(const struct workloads_result *r, struct buffer *out);

/* Why a history of lin-kv or of transactions cannot be ok, although it may have no anomaly: nothing shows that the
 * store keeps a write. NULL: there is no such reason. initial: as in the options. */
const char *workloads_unproven(const struct history *h, const char *initial);

/* The history as lin-kv judges it: an operation that failed because its key was absent, or had another value, has
 * observed that. Numbers of operations stay. The caller frees `to`. */
void workloads_observed(const struct history *h, struct history *to);
