/* Fits a generated plan to the fields `never_fail` and `drift` of the fault model, so that no generator needs to know
 * them. Targets that are chosen when a fault fires are left to the runtime, which also asks model_spares.
 *
 * A stated drift applies even with "skew": false, but not to a user's plan. Under `synchrony`, a reordered message
 * or a copy is less than 1 ms late. */
#pragma once

#include "fault/plan.h"
#include "protocol/protocol.h"

/* Removes the faults that would stop a node that never fails, and limits each drift to the bound. */
void obey_model(struct plan *plan, const struct fault_model *m);
/* If the model states a bound on drift, gives each clock a rate within it for the whole run. */
void drift_draw(struct plan *plan, const struct fault_model *m, uint16_t nodes, uint64_t seed);
