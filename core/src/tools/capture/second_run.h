/* Repeats the simulation of a user's protocol, to learn what is too costly to record at every step.
 *
 * What handlers print is discarded. There is no second run if nodes have changed a shared variable, a handler has
 * raised an error, or the cluster lacks record="all". */
#pragma once

#include "cluster/cluster.h"

/* Call it after a check. Returns whether it has added to c->second or c->steps. Most checks need no second run. */
bool second_run_learn(struct cluster *c);
bool second_run_is_same(struct cluster *c); /* false also if it cannot be repeated */
