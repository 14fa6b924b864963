/* A campaign whose plan is that of a run which was shrunk to steps (tools/shrink/schedule.h). The steps take a few
 * milliseconds, and a fix makes some impossible. So only every fourth seed takes them. The other seeds generate
 * the kinds of faults that the steps stand for, over whole runs. */
#pragma once

#include "tools/run/spec.h"

bool like_steps_given(const struct draw_request *request);
bool like_steps_chosen(const struct draw_request *request, uint64_t seed);
/* The next seed that takes the steps, if none of these seeds does; otherwise 0. */
uint64_t like_steps_extra(const struct draw_request *request, uint64_t first, uint64_t seeds);
void like_steps_unload(struct run_spec *spec); /* of a seed with the steps: they have their own requests */
void like_steps_draw(struct run_spec *spec, const struct draw_request *request, uint64_t seed);
