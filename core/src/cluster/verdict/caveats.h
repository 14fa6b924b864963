/* The facts that a cluster adds to an outcome (check/outcome.h). */
#pragma once

#include "check/outcome.h"
#include "cluster/cluster.h"

/* The outcome of its verdicts (judge.h) and of the run so far. */
struct outcome cluster_outcome(struct cluster *c);
/* Only those of its caveats that need no check, and that no later event takes back. */
struct outcome cluster_caveats_so_far(struct cluster *c);
/* The caveats of one seed that are also caveats of its campaign, as a list; NULL if it is empty. */
json_t *cluster_seed_caveats(const struct cluster *c);
void caveat_of_breach(const struct cluster *c, struct breach b, struct outcome *o);
