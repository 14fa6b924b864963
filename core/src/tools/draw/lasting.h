/* Seeds whose plan ends with faults that have no end, for the test of tools/run/liveness/lasting.c. */
#pragma once

#include "tools/run/spec.h"

bool lasting_chosen(const struct draw_request *request, uint64_t seed);
/* Adds such faults to a chosen seed, if its protocol promises progress while they last. The plan must be complete. */
void lasting_draw(struct run_spec *spec, const struct draw_request *request, uint64_t seed);
