/* Whether a history of transactions has the isolation level that it should have. What is inferred and named follows
 * Adya ("Weak Consistency", 1999) and Elle (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from
 * Experimental Observations", 2020).
 *
 *   levels.c      the isolation levels and their names
 *   read.c        the operations of each transaction, and the versions that they write and see
 *   initial.c     values that no transaction wrote: the initial value of their key, or an anomaly
 *   lists.c       single anomalies and dependencies of lists: reads show the order of the appends
 *   registers.c   the same for registers, where less of the order is known
 *   inferred.c    what other transactions, sessions and real time show of that order
 *   common.c      what lists and registers share
 *   graph.c       dependencies as a graph, with sessions and real time in linear size
 *   cycles.c      which kinds of cycles it has, and the shortest of each
 *   groups.c      groups of connected transactions, in a history that has no cycle
 *   schedule.c    a search for an order of one group
 *   words.c       anomalies in words
 *   store.c       a key-value store's mix of single operations and transactions
 *   search.c      the same where values repeat */
#pragma once

#include "base/status.h"
#include "check/transactions/levels.h"
#include "check/verdict.h"
#include "record/history/history.h"

/* Each with the weakest level that it violates, sorted by that. The names are Elle's, except unwritten-value,
 * reordered-appends and no-order. The level of no-order is that of the search which found it. */
#define ANOMALIES(A)                                                                    \
    A(UNWRITTEN_VALUE, "unwritten-value", READ_UNCOMMITTED)                             \
    A(DUPLICATE_ELEMENTS, "duplicate-elements", READ_UNCOMMITTED)                       \
    A(G0, "G0", READ_UNCOMMITTED)                                                       \
    A(G1A, "G1a", READ_COMMITTED)                                                       \
    A(G1B, "G1b", READ_COMMITTED)                                                       \
    A(INCOMPATIBLE_ORDER, "incompatible-order", READ_COMMITTED)                         \
    A(DIRTY_UPDATE, "dirty-update", READ_COMMITTED)                                     \
    A(FUTURE_READ, "future-read", READ_COMMITTED)                                       \
    A(G1C, "G1c", READ_COMMITTED)                                                       \
    A(REORDERED_APPENDS, "reordered-appends", READ_COMMITTED)                           \
    A(INTERNAL, "internal", SNAPSHOT_ISOLATION)                                         \
    A(LOST_UPDATE, "lost-update", SNAPSHOT_ISOLATION)                                   \
    A(G_SINGLE, "G-single-item", SNAPSHOT_ISOLATION)                                    \
    A(G_NONADJACENT, "G-nonadjacent-item", SNAPSHOT_ISOLATION)                          \
    A(G2_ITEM, "G2-item", SERIALIZABLE)                                                 \
    A(G0_PROCESS, "G0-process", SESSION_READ_UNCOMMITTED)                               \
    A(G1C_PROCESS, "G1c-process", SESSION_READ_COMMITTED)                               \
    A(G_SINGLE_PROCESS, "G-single-item-process", SESSION_SNAPSHOT_ISOLATION)            \
    A(G_NONADJACENT_PROCESS, "G-nonadjacent-item-process", SESSION_SNAPSHOT_ISOLATION)  \
    A(G2_ITEM_PROCESS, "G2-item-process", SESSION_SERIALIZABLE)                         \
    A(G0_REALTIME, "G0-realtime", STRONG_READ_UNCOMMITTED)                              \
    A(G1C_REALTIME, "G1c-realtime", STRONG_READ_COMMITTED)                              \
    A(G_SINGLE_REALTIME, "G-single-item-realtime", STRONG_SNAPSHOT_ISOLATION)           \
    A(G_NONADJACENT_REALTIME, "G-nonadjacent-item-realtime", STRONG_SNAPSHOT_ISOLATION) \
    A(G2_ITEM_REALTIME, "G2-item-realtime", STRICT_SERIALIZABLE)                        \
    A(NO_ORDER, "no-order", ISOLATION_NONE)

#define ANOMALY(name, text, level) ANOMALY_##name,
enum anomaly { ANOMALIES(ANOMALY) ANOMALY_KINDS };
#undef ANOMALY

/* One anomaly that was found: the transactions that show it, and why. */
struct anomaly_case {
    enum anomaly anomaly;
    enum isolation violates; /* the weakest level; if it rests on real time: the level that was asked for */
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
    char *note;          /* lines on what the verdict rests on, or why it is unknown; or NULL */
    size_t judged, keys; /* committed transactions that read or wrote, and their keys */
    bool exact;          /* false: the verdict is ok, but only because no cycle was found */
    double seconds;
    bool named; /* the reason of its case names the operation */
};

#define TRANSACTIONS_COPIES 4 /* about what a check needs, in sizes of the history */

struct transactions_options {
    bool registers; /* false: lists */
    enum isolation isolation;
    /* What every key held at first, as EDN: "nil", "0", "[1 2]". "any": each key had one unknown value. NULL: as "any"
     * for registers; lists were empty, and an element that is never appended is an error. */
    const char *initial;
};

/* An error names the line that does not fit the model. QRT_MORE: Ctrl-C ended the check (base/interrupt.h), and there
 * is no result. */
qrt_status transactions_check(const struct history *h, const struct transactions_options *options,
                              struct transactions_result *out, struct error *e);
void transactions_free(struct transactions_result *r);
/* Prints the worst finding: its transactions, their lines in the file, and why each depends on the other. */
void transactions_print(const struct history *h, const struct transactions_result *r, struct buffer *out);
/* "412 transactions on 7 keys; not judged: 3 stale reads". */
void transactions_print_evidence(const struct history *h, const struct transactions_result *r, struct buffer *out);

const char *anomaly_name(enum anomaly anomaly);
enum isolation anomaly_level(enum anomaly anomaly); /* as in ANOMALIES */
