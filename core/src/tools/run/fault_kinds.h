/* The kinds of faults that a run could have had, and those that it had. Each set has a bit for each enum effective. */
#pragma once

#include "runtime/effective.h"

struct run_faults {
    bool known;
    uint32_t effective;
    uint32_t occasions; /* the protocol and the options gave a generated fault of that kind something to hit */
};

struct runner;
/* Fills in the run's result. Only the first call counts, so that the faults of the liveness test are left out. */
void fault_kinds_look(struct runner *r);
uint32_t fault_kinds_permitted(const struct protocol *p); /* by its fault model */
