/* See workloads.h. */
#include "cluster/json/workloads.h"

#include "cluster/json/values.h"

json_t *workloads_measures_value(const struct workloads_result *r) {
    json_t *all =
        json_pack("{s:o}", "availability", r->invoked ? json_real((double)r->ok / (double)r->invoked) : json_null());
    for (size_t i = 0; i < r->count_count; i++)
        json_object_set_new(all, r->counts[i].name, json_integer((json_int_t)r->counts[i].value));
    if (!r->has_latencies) return all;
    json_t *latencies = json_object();
    for (size_t i = 0; i < WORKLOADS_QUANTILES; i++)
        json_object_set_new(latencies, workloads_quantiles[i], json_integer(r->stable_ms[i]));
    json_object_set_new(all, "stable-latencies", latencies);
    return all;
}
