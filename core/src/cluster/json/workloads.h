/* The verdict on a workload's history (check/workloads/workloads.h) as JSON. Each gives a new reference. */
#pragma once

#include <jansson.h>

#include "check/workloads/workloads.h"

/* {"availability" (null without operations), each count by its name, "stable-latencies": {"0.5": ms, ...}} */
json_t *workloads_measures_value(const struct workloads_result *r);
/* [{"name","count","elements","text","operations": [{"number","event","line","client","node"}]}] */
json_t *workloads_anomalies_value(const struct history *h, const struct workloads_result *r);
