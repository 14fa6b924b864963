#pragma once

#include "cluster/cluster.h"

/* {"time", "operations", "fail_over", "predicted": shares, "failures", "mttf", "mttr", "detect": mean seconds,
 * "text"}; null is what is not known. text: the line for people, "" where no node failed. Null altogether: no
 * checker was on, or members change. */
json_t *availability_value(struct cluster *c, char *text, size_t size);
