/* The situations that a run has been in, for a campaign that learns (learn.h). A situation is a hash, and means the same
 * in every run: it has no ids of nodes, no terms and no times.
 *
 * It is a kind of step, such as a vote that makes a leader, or a combination of roles. */
#pragma once

#include "cluster/cluster.h"

#define SITUATIONS 16384 /* two that collide only seem less rare */

struct situations {
    int64_t first[SITUATIONS]; /* just after the run was first in each; 0: never */
    struct cluster *cluster;
    int64_t until;                      /* later steps do not count */
    uint64_t latest[SIM_NODES_MAX + 1]; /* by node: the kind of its latest step */
    uint64_t roles;                     /* what the nodes have declared */
};

/* Watches a simulated cluster that has not run yet. The caller frees the result, after the cluster. */
struct situations *situations_watch(struct cluster *c, int64_t until);
