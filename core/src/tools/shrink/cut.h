/* Cuts off the part of a run that cannot have caused its violation. The caller tests whether the run still fails. */
#pragma once

#include "tools/run/run.h"

/* In both, spec is a copy of that of the finished run r, which was violated at that time. False: nothing was cut. */

/* Leaves out the faults that come after the violation, or never. */
bool cut_faults(struct run_spec *spec, const struct runner *r, int64_t time);
/* Ends a named workload right after the violation. If that has come after the healing, right after the last fault. */
bool cut_load(struct run_spec *spec, const struct runner *r, int64_t time);
