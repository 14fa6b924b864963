/* Whether a history of transactions has the isolation level that it should have. What is inferred and named follows
 * Adya ("Weak Consistency", 1999) and Elle (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from
 * Experimental Observations", 2020).
 *
 *   read.c        the operations of each transaction, and the versions that they write and see
 *   lists.c       single anomalies and dependencies of lists: reads show the order of the appends
 *   registers.c   the same for registers, where less of the order is known
 *   inferred.c    what other transactions and real time show of that order
 *   common.c      what lists and registers share
 *   graph.c       dependencies as a graph, with real time in linear size
 *   cycles.c      which kinds of cycles it has, and the shortest of each
 *   words.c       anomalies in words */
#pragma once

#include "base/status.h"
#include "check/verdict.h"
#include "history/history.h"

/* Each level forbids all that the levels before it forbid. */
enum isolation {
    ISOLATION_NONE = 0,
    READ_UNCOMMITTED,
    READ_COMMITTED,
    SNAPSHOT_ISOLATION,
    SERIALIZABLE,
    STRICT_SERIALIZABLE,
};

/* Sorted by the weakest level that each violates. The names are Elle's. */
#define ANOMALIES(A)                                                              \
    A(DUPLICATE_ELEMENTS, "duplicate-elements", READ_UNCOMMITTED)                 \
    A(G0, "G0", READ_UNCOMMITTED)                                                 \
    A(G1A, "G1a", READ_COMMITTED)                                                 \
    A(G1B, "G1b", READ_COMMITTED)                                                 \
    A(INCOMPATIBLE_ORDER, "incompatible-order", READ_COMMITTED)                   \
    A(DIRTY_UPDATE, "dirty-update", READ_COMMITTED)                               \
    A(FUTURE_READ, "future-read", READ_COMMITTED)                                 \
    A(G1C, "G1c", READ_COMMITTED)                                                 \
    A(INTERNAL, "internal", SNAPSHOT_ISOLATION)                                   \
    A(LOST_UPDATE, "lost-update", SNAPSHOT_ISOLATION)                             \
    A(G_SINGLE, "G-single-item", SNAPSHOT_ISOLATION)                              \
    A(G_NONADJACENT, "G-nonadjacent-item", SNAPSHOT_ISOLATION)                    \
    A(G2_ITEM, "G2-item", SERIALIZABLE)                                           \
    A(G0_REALTIME, "G0-realtime", STRICT_SERIALIZABLE)                            \
    A(G1C_REALTIME, "G1c-realtime", STRICT_SERIALIZABLE)                          \
    A(G_SINGLE_REALTIME, "G-single-item-realtime", STRICT_SERIALIZABLE)           \
    A(G_NONADJACENT_REALTIME, "G-nonadjacent-item-realtime", STRICT_SERIALIZABLE) \
    A(G2_ITEM_REALTIME, "G2-item-realtime", STRICT_SERIALIZABLE)

#define ANOMALY(name, text, level) ANOMALY_##name,
enum anomaly { ANOMALIES(ANOMALY) ANOMALY_KINDS };
#undef ANOMALY

/* One anomaly that was found: the transactions that show it, and why. */
struct anomaly_case {
    enum anomaly anomaly;
    /* Numbers in the history. In a cycle each depends on the one before it, and the first on the last. */
    size_t *operations;
    char **reasons; /* in a cycle: why the next one depends on each; otherwise one sentence */
    size_t count, reason_count;
    bool cycle;
};

struct transactions_result {
    enum verdict verdict;
    enum isolation violated;    /* the weakest level that is violated */
    struct anomaly_case *cases; /* one of each kind, the weakest levels first */
    size_t count;
    char *note; /* a sentence on what the verdict rests on, or NULL */
    double seconds;
};

struct transactions_options {
    bool registers; /* false: lists */
    enum isolation isolation;
};

/* An error names the line that does not fit the model. QRT_MORE: Ctrl-C ended the check (base/interrupt.h), and there
 * is no result. */
qrt_status transactions_check(const struct history *h, const struct transactions_options *options,
                              struct transactions_result *out, struct error *e);
void transactions_free(struct transactions_result *r);
/* Prints the worst finding: its transactions, their lines in the file, and why each depends on the other. */
void transactions_print(const struct history *h, const struct transactions_result *r, struct buffer *out);

const char *anomaly_name(enum anomaly anomaly);
enum isolation anomaly_level(enum anomaly anomaly); /* the weakest that it violates */
const char *isolation_name(enum isolation level);
enum isolation isolation_find(const char *name); /* ISOLATION_NONE: unknown name */
