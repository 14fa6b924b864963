/* The measures `lost_writes` and `stale_reads`. Each is exact, or else -1. */
#pragma once

#include "cluster/cluster.h"

/* Acknowledged writes and proposals that the cluster no longer has. */
int64_t harm_lost_writes(struct cluster *c);
int64_t harm_stale_reads(struct cluster *c, struct stale_reads *s);
