/* A row of the table of models, and the checkers that rows name. */
#pragma once

#include "check/histories/judge.h"

enum model_trait {
    INITIAL = 1,     /* it takes that option */
    LEVELS = 2,      /* it takes an isolation level */
    REGISTERS = 4,   /* its transactions use registers, and no lists */
    WORKLOAD = 8,    /* it reports availability, and is never ok without evidence */
    ALIAS = 16,      /* another tool's name for a model; no list has it */
    UNNAMED = 32,    /* users cannot ask for it */
    BESIDE = 64,     /* a cluster judges it in addition to its model, if there is anything to judge */
    FRESH = 128,     /* it must know every write, so it cannot judge inherited keys */
    BY_CLIENT = 256, /* it rests on the order of each client */
    ALL_READS = 512, /* stale reads must be linearizable too */
};

/* Fills in j->result, or begins j->linear. j->model is the row. */
typedef qrt_status model_checker(const struct history *h, const struct model_choice *choice, struct judgement *j,
                                 struct error *e);

struct history_model {
    const char *name;
    model_checker *checker;
    unsigned traits;
    const char *says;              /* its rule, in one sentence */
    uint32_t functions;            /* of a workload; bit f: it has the function f */
    struct workloads_checker rule; /* of by_workload */
    enum linear_model linear;      /* of by_order */
};

const struct history_model *model_at(size_t i);              /* NULL after the last */
const struct history_model *model_named(const char *name);   /* NULL: there is no such row */
qrt_status model_missing(const char *name, struct error *e); /* the error that lists all models */
/* The first workload that knows all functions of the history; NULL if no workload does. */
const char *model_fitting(const struct history *h);

model_checker by_order, by_own_model, by_stale_reads, by_isolation, by_store, by_audits, by_workload;
void judgement_take_order(const struct history *h, struct judgement *j); /* takes the result of j->linear */

/* copies: what the check needs, in sizes of the history. room: see memory_process_allows. */
static inline qrt_status choice_allows(const struct model_choice *choice, const struct history *h, double copies,
                                       uint64_t *room, struct error *e) {
    return choice->allows ? choice->allows(copies * (double)history_memory(h), "this check", room, e) : QRT_OK;
}
/* Refuses operations without a client. what: the model or level that needs clients. */
qrt_status clients_required(const struct history *h, const char *what, struct error *e);
/* Sets the verdict. bad: the operation that shows a violation, or SIZE_MAX. */
void judgement_set(struct judgement *j, enum verdict verdict, size_t bad, size_t judged, const char *text);
/* Makes a workload's verdict unknown if nothing shows that its store keeps a write. */
void judgement_doubt(struct judgement *j, const struct history *h, const char *initial);
/* As store_check, but it also knows scans, and the operations that history_first_spanning finds. */
qrt_status prefixes_check(const struct history *h, const struct model_choice *choice, struct transactions_result *r);
/* Sets the text and the operation of a store's property. */
void store_tell(const struct history *h, const struct transactions_result *r, struct property *p);
const struct history_operation *first_transaction(const struct history *h); /* NULL: it has no transaction */
