/* The anomalies found so far: the first of each kind, and the shortest cycle of each kind. Internal to
 * check/transactions. */
#pragma once

#include "check/transactions/graph.h"
#include "check/transactions/transactions.h"

struct step { /* a transaction and, in a cycle, why the next one depends on it */
    uint32_t transaction, version, key;
    uint16_t relation; /* enum relation; 0: the anomaly is not a cycle */
};

struct found {
    struct step *steps[ANOMALY_KINDS];
    size_t counts[ANOMALY_KINDS]; /* 0: not found */
    enum isolation unordered;     /* the level that ANOMALY_NO_ORDER violates */
    bool unfinished;              /* a search for cycles ran out of work */
};

/* Records an anomaly that is not a cycle: the transaction that shows it, a second transaction or NONE, and the version
 * of the key that it is about. */
void found_add(struct found *f, enum anomaly anomaly, uint32_t transaction, uint32_t other, uint32_t key,
               uint32_t version);
void found_free(struct found *f);

/* initial.c. initial: as in struct transactions_options; the text must outlive t. */
qrt_status initial_judge(struct transactions *t, const char *initial, struct found *f, struct error *e);
/* lists.c and registers.c: single anomalies, and the dependencies that do not rest on real time. */
void lists_judge(struct transactions *t, struct graph *g, struct found *f);
void registers_judge(struct transactions *t, struct graph *g, struct found *f);
/* inferred.c: more dependencies of registers. They include those that rest on `order`. */
void orders_infer(struct transactions *t, struct graph *g, enum isolation_order order);
/* common.c: shared by lists and registers. Adds an edge between two different transactions that may both have
 * committed. */
void dependency_add(struct graph *g, const struct transactions *t, uint32_t from, uint32_t to, enum relation relation,
                    uint32_t version);
/* Finds two transactions that read the same version and then wrote the key. Also notes what each version was updated to
 * (version.update). */
void updates_judge(struct transactions *t, struct found *f);
/* A transaction that read the last known version of a key comes before all writes whose place in the order is not
 * known. */
void unseen_connect(struct graph *g, struct transactions *t);

/* cycles.c: cycles of all kinds that violate the level or a weaker one. */
void cycles_find(const struct graph *g, enum isolation level, struct found *f);

/* groups.c: searches for an order of the committed transactions that has the level. Needs snapshot isolation or more,
 * and a history without any anomaly of that level. Unknown: the search of a group has reached its limit of work. */
enum verdict groups_search(const struct transactions *t, const struct graph *g, enum isolation level, struct found *f);

/* words.c: fills in the cases that violate the level, the weakest levels first. */
void found_tell(const struct transactions *t, const struct found *f, enum isolation level,
                struct transactions_result *out);
/* Names a value that was taken for a key's initial value, if there is one: it may be a mistake of the history. */
void initial_tell(const struct transactions *t, struct buffer *out);
