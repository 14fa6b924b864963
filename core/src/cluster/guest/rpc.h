/* A named workload (protocol/rpc.h) as its user sees it: which options fit, the verdicts, and the figures. */
#pragma once

#include "cluster/cluster.h"

/* The options of the cluster's workload; NULL: it has none. */
static inline const struct rpc_options *cluster_workload(const struct cluster *c) {
    return runtime_workload(&c->config);
}
qrt_status rpc_check_options(const struct cluster *c, struct error *e);
/* Sets a warning (base/status.h) if the protocol waits for requests that no client will send, or if the nemesis
 * cannot act. */
void rpc_warning(const struct protocol *p, const struct rpc_options *o, uint16_t nodes); /* nodes 0: not known */
/* The name of the property that judges the history. */
const char *rpc_property(const struct rpc_options *o);

/* Whether a server has answered so few writes that its verdict shows little; with a note that says so. */
bool rpc_say_thin(struct cluster *c, char *out, size_t size);

/* Puts the workload's verdicts into `out`, and returns the field "workload" of a report. seconds: the budget of a
 * search for an order. *note: what the verdicts leave open; NULL: nothing. */
json_t *rpc_judge(struct cluster *c, double seconds, struct verdicts *out, const char **note);
json_t *rpc_faults_value(struct cluster *c, bool failed); /* of programs, as plot_faults. failed: a node has failed */
