/* Judges a history under a model. Every verdict on a history comes from here: that of a file, a cluster, a campaign
 * and a replay.
 *
 *   models.c      the table of models: each row names its checker
 *   judge.c       chooses the row, runs its checker, and turns the result into properties
 *   order.c       linearizability, by check/linear/
 *   isolation.c   transactions, by check/transactions/
 *   prefixes.c    scans, deletions of a prefix and bound keys, by both
 *   bank.c        the total of a cluster's bank
 *
 * The checkers of the other workloads are in check/workloads/. */
#pragma once

#include "check/linear/own_model.h"
#include "check/transactions/transactions.h"
#include "check/verdicts.h"
#include "check/workloads/workloads.h"

#define STRICT_SERIALIZABILITY "strict-serializability"
#define BANK_TOTAL "bank-total"

/* What to judge, and what the caller knows of the history. Only `model` is required. */
struct model_choice {
    const char *model;     /* the name of a row in models.c */
    const char *isolation; /* of transactions; NULL: `levels`, or else strict-serializable */
    const char *initial;   /* the first value of a counter or of each key, or a bank's total; NULL: the model's own */
    double seconds;        /* processor time for a search; 0: no limit */
    size_t memory;         /* bytes for a search; 0: 256 MiB */
    /* Refuses a check that needs more memory than the process has; see memory_process_allows. NULL: nothing does. */
    qrt_status (*allows)(double bytes, const char *what, uint64_t *room, struct error *e);

    const char *workload;        /* the named workload that made the history; "kv" and "cas-register" stand for it */
    const char *levels;          /* the isolation levels of that workload, separated by commas or spaces */
    const char *unordered;       /* why the history need not be linearizable: a model of that refuses it so */
    const struct own_model *own; /* the user's model, for the row "model" */
    /* A cluster judges its own clients. Then stale reads and the bank are judged too, a history without answers is
     * linearizable, and one that does not fit the model is unknown. */
    bool of_cluster;
    bool inherited; /* of a cluster: its keys had unknown values at first, so only transactions are judged */
};

/* A check that is under way or complete. Zero-initialise. */
struct judgement {
    /* The model's property first. `time` is when the accused operation ended; INT64_MAX: it is still open. No verdict
     * has an event. */
    struct verdicts verdicts;
    struct workloads_result result; /* the model's verdict with its whole text, and a workload's measures */
    const char *workload;           /* the model's name, if it is that of a workload */
    struct linear *linear;          /* the search for an order, if the model has one; see linear_result */
    struct history observed;        /* what it searches if the model rewrites the history; else empty */
    bool searching;                 /* it is under way */
    bool scans_checked;             /* beside the search for each key */
    struct transactions_result transactions;
    char level[48]; /* the isolation level that they were judged at; "": the model has no levels */
    bool inexact;   /* a search has found neither an order nor a violation */
    size_t tied;    /* the operation that ties_check accuses, or SIZE_MAX */

    const struct history_model *model;
    const char *unit, *remark; /* of the property's evidence; about the name of the level */
    uint64_t asked;            /* a hash of the choice */
    bool of_cluster;
};

/* QRT_MORE: call again. A search for an order returns it after about slice_ns, and goes on if the next choice is the
 * same, or NULL. The other checkers return it after Ctrl-C, and begin again. slice_ns 0: it is never returned.
 * QRT_EPARSE names the operation that does not fit the model. A cluster's only error is QRT_ENOMEM. */
qrt_status history_judge(const struct history *h, const struct model_choice *choice, struct judgement *j,
                         int64_t slice_ns, struct error *e);
void judgement_free(struct judgement *j); /* leaves it zeroed */

bool history_model_is_workload(const char *name);
enum linear_model linear_model_find(const char *name); /* 0: no search for an order judges that model */
