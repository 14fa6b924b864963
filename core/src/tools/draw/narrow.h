/* A user's narrow fault model rules out the faults by which other campaigns create rivals. This file creates rivals
 * within such a model. */
#pragma once

#include "tools/run/spec.h"

/* Adds to a run whose faults were drawn, and last until `end`. */
void narrow_draw(struct run_spec *spec, const struct draw_request *request, int64_t end);
