/* Seeds whose links all have the same constant delay, a good part of the election timeout. Random delays soon end any
 * rhythm in which two nodes keep each other busy. With steady ones, only the protocol's own random waits can. */
#pragma once

#include "tools/run/spec.h"

/* Replaces the delays of a chosen seed. Call it when its options and its lasting faults are complete. */
void steady_draw(struct run_spec *spec, const struct draw_request *request, uint64_t seed);
