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

static json_t *operation_value(const struct history *h, size_t number) {
    const struct history_operation *op = &h->operations[number];
    struct buffer client = {0}, node = {0};
    history_print_client(h, op->process, &client);
    if (op->node) history_print_node(h, op->node, &node);
    json_t *value = json_pack(
        "{s:I, s:o, s:o, s:o, s:o}", "number", (json_int_t)number, "event",
        op->line ? json_integer(op->event) : json_null(), "line", op->line ? json_integer(op->line) : json_null(),
        "client", words_value(buffer_text(&client)), "node", op->node ? words_value(buffer_text(&node)) : json_null());
    buffer_free(&client);
    buffer_free(&node);
    return value;
}

json_t *workloads_anomalies_value(const struct history *h, const struct workloads_result *r) {
    json_t *all = json_array();
    for (const struct workloads_anomaly *a = r->anomalies; a < r->anomalies + r->anomaly_count; a++) {
        json_t *elements = json_array(), *operations = json_array();
        for (size_t i = 0; i < a->element_count; i++) json_array_append_new(elements, words_value(a->elements[i]));
        for (size_t i = 0; i < 2; i++)
            if (a->operations[i] != SIZE_MAX) json_array_append_new(operations, operation_value(h, a->operations[i]));
        json_array_append_new(all,
                              json_pack("{s:s, s:I, s:o, s:o, s:o}", "name", a->name, "count", (json_int_t)a->count,
                                        "elements", elements, "text", words_value(a->text), "operations", operations));
    }
    return all;
}
