/* Repeats a short run for its plot, to see the replicas' values, the locks, and all siblings of a read. */
#pragma once

#include "cluster/cluster.h"
#include "report/plot/watched.h"

/* Only for a cluster that runs no code of the user. False: the run cannot be repeated, or that would show nothing more.
 * `out` is zeroed before, and is to be freed in any case. */
bool cluster_watch(struct cluster *c, struct watched_run *out);
void watched_free(struct watched_run *w);
