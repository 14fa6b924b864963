/* Most aimed seeds of a campaign with `changes` stress one feature instead, without other faults: changes of members,
 * leases, or reads at followers. Their mistakes show only if the cluster works well until one long fault.
 *
 * The plan adds nodes and partitions the cluster; or cuts off a leader and its learners for longer than an election;
 * or cuts off a leader with a lease, and delays its followers' last replies; or sends waiting followers copies of
 * old replies. */
#pragma once

#include "tools/run/run.h"

/* Draws the plan, the options and the reads of such a seed. False: this seed does not, and nothing was changed. */
bool focus_draw(struct run_spec *spec, const struct draw_request *request, int64_t end);
