/* The report of a check, and its parts that a capture's replay has too. */
#pragma once

#include "cluster/cluster.h"

void cluster_write_report(struct cluster *c); /* of its verdicts as they are, into c->report */
/* The cluster's verdicts (judge.h) as the field "properties" has them. t: the trace that explains violations. */
json_t *properties_value(struct cluster *c, const struct trace *t);
/* The fields of endings_put. */
json_t *outcomes_value(const struct history *h);
json_t *counts_value(const struct runtime_counts *n);
/* The assumption that was broken first, as the field `assumption` of a report, and as a line. False: no assumption
 * was broken. */
bool report_assumption(struct cluster *c, json_t *root, char *text, size_t size);
