/* How faults affect a node's metrics (processor, memory, disk), in every runtime. */
#pragma once

#include "detect/health.h"
#include "fault/faults.h"

/* Adds the processor time of a hog and the memory of a leak to the measured use. */
void vitals_strain(struct vitals *v, const struct faults *f, uint16_t node, int64_t now);
/* How much longer a worn or slow disk takes for a sync, ns. */
int64_t vitals_wear(const struct faults *f, uint16_t node, int64_t now);
