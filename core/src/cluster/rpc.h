/* A named workload (protocol/rpc.h) as its user sees it: which options fit, the verdicts, and the figures. */
#pragma once

#include "cluster/cluster.h"

#define RPC_PROPERTIES 5

/* The options of the cluster's workload; NULL: it has none. */
static inline const struct rpc_options *cluster_workload(const struct cluster *c) {
    return runtime_workload(&c->config);
}
qrt_status rpc_check_options(const struct cluster *c, struct error *e);
/* Sets a warning (base/status.h) if the protocol waits for requests that no client will send. */
void rpc_warning(const struct protocol *p, const struct rpc_options *o);
/* The name of the property that judges the history. */
const char *rpc_property(const struct rpc_options *o);

struct rpc_verdicts {
    struct isolated all[RPC_PROPERTIES]; /* operation SIZE_MAX: no single operation shows the violation */
    int64_t times[RPC_PROPERTIES];       /* of the violations */
    size_t count;                        /* progress is the last, if the workload has ended */
    json_t *figures;                     /* the field "workload" of a report; the caller frees it */
    const char *note;                    /* what the verdicts leave open; NULL: nothing */
};
/* seconds: the budget of a search for an order. */
void rpc_judge(struct cluster *c, double seconds, struct rpc_verdicts *out);
