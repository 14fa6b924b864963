/* The option `nemesis` of a workload as a plan. Each named kind of fault comes and goes on its own until the time
 * limit. Lengths and gaps are uniform, with the mean `nemesis_interval`. The first fault of a kind begins in the first
 * half of the run, so that no run lacks a fault that was asked for. "kill-leader" and the like hit a node by its role. */
#pragma once

#include "fault/plan.h"
#include "protocol/rpc.h"

bool nemesis_has_faults(const struct rpc_options *o);
bool nemesis_cuts_power(const struct rpc_options *o);
bool nemesis_fails_calls(const struct rpc_options *o);  /* with EIO */
bool nemesis_splits_nodes(const struct rpc_options *o); /* which needs several; partition-SERVICE does not */
bool nemesis_needs_leader(const struct rpc_options *o);
bool nemesis_kills_first_start(const struct rpc_options *o, uint16_t node); /* with some seeds */
/* `plan` is empty before. An error names a fault that does not exist. */
qrt_status nemesis_plan(struct plan *plan, const struct rpc_options *o, uint16_t nodes, uint64_t seed, struct error *e);
