/* What a plan step `propose` with a trigger requests. */
#pragma once

#include "runtime/sim/sim.h"

/* The step as it is at this firing. From the second firing on, its value ends with the firing's number: "x", "x-2".
 * For a register the value is an operation, and `from` is an idle client; 0: there is no room for a client. */
struct directive sim_request(struct sim *s, const struct directive *d);
