/* See workloads.h. */
#include "cluster/reports/workloads.h"

#include "cluster/reports/values.h"

json_t *workloads_measures_value(const struct workloads_result *r) {
    json_t *all =
        json_pack("{s:o}", "availability", r->invoked ? json_real((double)r->ok / (double)r->invoked) : json_null());
    for (size_t i = 0; i < r->count_count; i++) put_int(all, r->counts[i].name, r->counts[i].value);
    if (!r->has_latencies) return all;
    json_t *latencies = json_object();
    for (size_t i = 0; i < WORKLOADS_QUANTILES; i++) put_int(latencies, workloads_quantiles[i], r->stable_ms[i]);
    json_object_set_new(all, "stable-latencies", latencies);
    return all;
}
