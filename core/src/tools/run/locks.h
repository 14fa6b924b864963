/* The progress of locks that expire. */
#pragma once

#include "cluster/cluster.h"
#include "tools/run/spec.h"

/* After the faults and the load: whether one more client gets each lock of the workload, whatever its holders have
 * left. If not, `why` names the lock. */
bool locks_come_free(struct cluster *c, const struct run_spec *spec, char *why, size_t size);
