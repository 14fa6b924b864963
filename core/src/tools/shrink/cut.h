/* Cuts off the part of a run that cannot have caused its violation. The caller tests whether the run still fails. */
#pragma once

#include "tools/run/run.h"

#define NO_FIRING (-1)

/* When a directive has last fired, up to that time of the run. If the trace no longer says it, that time. */
int64_t last_firing(const struct runner *r, const struct directive *d, int64_t time);

/* In both, spec is a copy of that of the finished run r, which was violated at that time. False: nothing was cut. */

/* Leaves out the faults that come after the violation, or never. */
bool cut_faults(struct run_spec *spec, const struct runner *r, int64_t time);
/* Ends a named workload right after the violation. If that has come after the healing, right after the last fault. */
bool cut_load(struct run_spec *spec, const struct runner *r, int64_t time);
