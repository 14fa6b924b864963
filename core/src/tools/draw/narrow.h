/* A user's narrow fault model rules out the faults by which other campaigns create rivals. This file creates rivals
 * within such a model.
 *
 * In some runs of consensus or a replicated log, all clients make their first proposal at the same time. */
#pragma once

#include "tools/run/spec.h"

/* Adds to a run whose faults were drawn, and last until `end`. */
void narrow_draw(struct run_spec *spec, const struct draw_request *request, int64_t end);
