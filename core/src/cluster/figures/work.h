/* How hard the nodes of a simulated cluster work, where messages cost them time (message_time, processor, card):
 * during its latest load, or else since the start. */
#pragma once

#include <jansson.h>

#include "cluster/cluster.h"

/* These two add shares of the time, or nothing if messages cost no time. */
void add_busy(struct cluster *c, uint16_t place, json_t *node);
void add_busiest(struct cluster *c, json_t *report); /* the busiest resource of all; is it a bottleneck? */
