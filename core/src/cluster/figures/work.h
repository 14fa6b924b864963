/* How hard the nodes of a simulated cluster work, where messages cost them time (message_time, processor, card):
 * since its first load began, or since the cluster did. */
#pragma once

#include <jansson.h>

#include "cluster/cluster.h"

void work_begin(struct cluster *c); /* a load begins */
/* These two add shares of the time, or nothing if messages cost no time. */
void add_busy(struct cluster *c, uint16_t place, json_t *node);
void add_busiest(struct cluster *c, json_t *report); /* the busiest resource of all; is it a bottleneck? */
/* Adds goodput (successes a second), throughput (answers a second), and the number of resent requests. */
void add_rates(struct cluster *c, json_t *report);
