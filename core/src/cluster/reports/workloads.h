/* The measures of a workload's history (check/workloads/workloads.h) as JSON, in a new reference. */
#pragma once

#include <jansson.h>

#include "check/workloads/workloads.h"

/* {"availability" (null without operations), each count by its name, "stable-latencies": {"0.5": ms, ...}} */
json_t *workloads_measures_value(const struct workloads_result *r);
