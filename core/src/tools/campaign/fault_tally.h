/* In how many runs of a campaign each kind of fault took effect. The tally does not depend on the order in which runs
 * and parts are added.
 *
 * Only faults before the liveness test count. A postponed message counts as delayed and as reordered. */
#pragma once

#include <jansson.h>

#include "check/outcome.h"
#include "tools/campaign/arguments.h"
#include "tools/run/fault_kinds.h"

struct fault_tally {
    uint64_t runs;
    uint64_t effective[EFFECTIVE_KINDS], occasions[EFFECTIVE_KINDS]; /* runs; see struct run_faults */
};

void fault_tally_enter(struct fault_tally *t, const struct run_faults *run);
/* For a tally that another process has made. */
json_t *fault_tally_part(const struct fault_tally *t);
void fault_tally_add(struct fault_tally *t, const json_t *part);
/* {"crash": 28, ...}, with each kind that the fault model permits. */
json_t *fault_tally_value(const struct fault_tally *t, const struct protocol *p);
/* Adds a caveat if the campaign should have generated a kind, and that never took effect. */
void fault_tally_judge(const struct fault_tally *t, const struct campaign_arguments *asked, struct outcome *o);
