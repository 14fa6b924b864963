/* The seeds of a protocol that serves a named workload (protocol/rpc.h). Its clients heal the faults and make the final
 * reads by themselves, so a run only waits for them. */
#pragma once

#include "tools/run/run.h"

/* Reads the workload's options from a spec that is being drawn. False: it has no workload, or a wrong option, which its
 * cluster will name. */
bool spec_workload(const struct run_spec *spec, const struct protocol *p, struct rpc_options *out);
bool request_workload(const struct draw_request *request, struct rpc_options *out); /* the same for its seed 1 */
/* Makes it the spec of such a run, without a plan. If `nemesis` names the faults, nothing else stays drawn but the
 * number of nodes. */
void spec_serve(struct run_spec *spec, const struct draw_request *request, const struct rpc_options *o);
/* Whether it is an option of workloads. These say what is tested, so shrinking does not remove them. */
bool is_workload_option(const char *name);
/* A campaign's or a sweep's field "workload" may be a name: this moves it into the field "options". */
void workload_to_options(json_t *root, const struct protocol *p);
/* Sets a warning (base/status.h) if the workload cancels a directive of the plan before its time. */
void warn_of_late_directive(const struct plan *plan, const struct rpc_options *o);
