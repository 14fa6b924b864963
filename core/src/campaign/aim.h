/* Which seeds of a campaign aim their faults (fault/aim.h), and at what. */
#pragma once

#include "campaign/run.h"

bool aim_chosen(const struct draw_request *request, uint64_t seed);
/* Draws the plan of such a seed, which ends at `end`, within the protocol's fault model. */
void aim_draw(struct run_spec *spec, const struct draw_request *request, int64_t end);
