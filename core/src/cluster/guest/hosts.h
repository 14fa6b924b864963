/* Host names in fault plans: "db", "worker-2", "test" and "host:n1". They become node numbers here, in the JSON, so the
 * fault engine and run files know only numbers. A step for a service becomes a step for each of its replicas. */
#pragma once

#include <jansson.h>

#include "fault/plan.h"
#include "protocol/rpc.h"
#include "runtime/runtime.h"

struct hosts {
    const char *names; /* as rpc_node_names gives them. NULL: the nodes are no programs, so they have no host names */
    uint16_t nodes;
    const struct server *server; /* may be NULL */
};
static inline struct hosts hosts_of(const struct runtime_config *c) {
    return (struct hosts){rpc_node_names(c->protocol, c->protocol_options),
                          (uint16_t)(c->options.nodes + c->options.spares), protocol_server(c->protocol)};
}

/* As plan_read and plan_parse_one. They refuse a word such as "n1" if it means another node than the host of that name;
 * in a stored plan, they only warn. A canonical plan has a number in its place, so front ends pass such words in the
 * plan's field "named". */
qrt_status hosts_read_plan(struct hosts h, const json_t *json, struct plan *out, struct error *e);
qrt_status hosts_parse_plan(struct hosts h, struct bytes text, struct plan *out, struct error *e);
qrt_status hosts_parse_step(struct hosts h, struct bytes text, struct plan *out, struct error *e);
bool hosts_in_step(struct hosts h, json_t *step); /* whether it has a word that only this file can resolve or refuse */
