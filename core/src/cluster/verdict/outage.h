/* Finds a cluster that has stopped serving. Timeouts violate no safety property, so a check would only say "ok". */
#pragma once

#include "cluster/cluster.h"

/* Writes a line if several operations or proposals in a row have found no service since the last answer. */
bool outage_note(struct cluster *c, char *text, size_t size);
