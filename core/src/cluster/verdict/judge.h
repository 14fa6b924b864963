/* The one judge of a run. A cluster owns one list of verdicts. Its check, its pictures, a campaign, a replay, marks
 * and shrinking all read that list, and differ only in their budgets.
 *
 *   BY_CHECKER, BY_CLAIM      follow the events, so they are up to date at any time
 *   BY_HISTORY, BY_WORKLOAD   need a search, so they are those of the last cluster_judge
 *   BY_RUN, BY_CALLER         are told to the cluster, at the end of a campaign's run */
#pragma once

#include <jansson.h>

#include "check/verdicts.h"
#include "report/explain/explain.h"

struct cluster;

struct check_budget {
    double seconds; /* processor time for the clients' history */
    size_t memory;  /* bytes; 0: the checker's default */
    bool refuses;   /* with QRT_ENOMEM, if the process has too little memory */
};

struct judged {
    struct verdicts verdicts;
    struct judgement *under_way;  /* a check of the history that has returned QRT_MORE; else NULL */
    struct explanation unordered; /* the first violation by the history; pictures show it */
    struct explanation audit;     /* of bank-total, which is seldom the first */
    struct order_found {          /* by the search for a linearization */
        bool searched;
        size_t *prefix, count; /* the longest valid order, as numbers of operations; NULL unless it is violated */
        size_t unfit;          /* then: the operation that no order explains */
        size_t states;
        double seconds;
    } order;
    json_t *workload; /* the figures of a named workload; else NULL */
    const char *note; /* what its verdicts leave open; NULL: nothing */
};

void judged_clone(struct judged *to, const struct judged *from);
void judged_free(struct judged *j);

/* The list, with the verdicts of checkers and claims as of now. */
const struct verdicts *cluster_verdicts(struct cluster *c);
/* Judges everything. QRT_MORE after slice_ns (0: never): call again, unless the cluster has run since. */
qrt_status cluster_judge(struct cluster *c, struct check_budget budget, int64_t slice_ns, struct error *e);
void cluster_judge_reset(struct cluster *c); /* forgets a check that is under way */
/* The part of cluster_judge that is about the clients, for a cluster without a runtime. inherited: its keys had
 * unknown values at first. */
qrt_status cluster_judge_history(struct cluster *c, const struct trace *t, const struct history *h, bool inherited,
                                 struct check_budget budget, int64_t slice_ns, struct error *e);
/* The verdict of a whole check. It is unknown if nothing was judged. */
enum verdict cluster_verdict(const struct cluster *c);
/* The same of a run that has ended: it is unknown if nothing was checked. */
enum verdict cluster_end_verdict(const struct cluster *c);

#define DEBTS_NS INT64_C(10000000000) /* the least time for what the nodes owe, such as a delivery */
/* How long a test waits for that. by_timers: whether to wait also for some
 * rounds of the slowest timer, which may be that of anti-entropy. */
int64_t cluster_patience(struct cluster *c, int64_t settle, bool by_timers);

/* A verdict on the whole run as it is now, for cluster_tell. name: kept. text: the violation; NULL: it holds. */
struct property property_of_run(struct cluster *c, enum judged_by judge, const char *name, const char *text);
void cluster_tell(struct cluster *c, const struct property *p);

/* Explains a violated property of the list. t: the cluster's trace. */
void cluster_explain(struct cluster *c, const struct trace *t, const struct property *p, struct explanation *out);

/* The model of its state machine; 0: it has no model, or histories need not be linearizable. */
enum linear_model cluster_linear_model(const struct cluster *c);
