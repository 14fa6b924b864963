/* Faults that begin with a plan. */
#pragma once

#include "fault/plan.h"

/* Whether a fault that acts on messages as they are sent begins at the plan's time 0. */
bool plan_hits_first_sends(const struct plan *plan);
/* Whether a new cluster takes the plan only after its nodes have started, so that such a fault hits their first
 * messages. A plan that names steps or messages must be there before. */
bool plan_follows_starts(const struct plan *plan);
