/* Which seeds of a campaign aim their faults (fault/aim.h), and at what. */
#pragma once

#include "tools/run/run.h"

bool aim_chosen(const struct draw_request *request, uint64_t seed);
bool aim_allowed(const struct draw_request *request); /* in any seed */
bool aim_all_may_crash(const struct protocol *p);
/* Draws the plan of such a seed, which ends at `end`, within the protocol's fault model. */
void aim_draw(struct run_spec *spec, const struct draw_request *request, int64_t end);
