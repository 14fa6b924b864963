/* The violation that the lanes of a plot mark. */
#pragma once

#include "cluster/cluster.h"
#include "report/plot/plot.h"

/* Finds the first violation so far. It runs no code of the user, and leaves the cluster's verdicts as they are. t: the
 * run's trace. False: nothing is violated. */
bool cluster_violation(struct cluster *c, const struct trace *t, struct plot_violation *out);
