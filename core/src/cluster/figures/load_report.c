/* The report of the latest load. Without a load, it is about the user's own calls, or a named workload. */
#include "cluster/figures/availability.h"
#include "cluster/figures/measure.h"
#include "cluster/figures/work.h"
#include "cluster/guest/rpc.h"
#include "cluster/reports/values.h"

#define LONG_SESSION_WAIT 100000000 /* ns more than the longest latency */

static json_t *figure_value(double x) {
    return x == x ? json_real(x) : json_null();
}

static uint32_t client_count(const struct cluster *c, const struct history *h) {
    struct rpc_numbers n = {0};
    if (cluster_workload(c)) rpc_numbers(cluster_workload(c), (uint16_t)c->config.options.nodes, &n, NULL);
    if (!h->loads.count) return n.clients;
    return c->workload.grows ? h->latest.clients : c->workload.clients;
}

static void add_operations(json_t *root, const struct history_tally *t, const struct history *h) {
    uint64_t begun[HISTORY_LAST + 1];
    json_t *each = json_object();
    for (size_t f = 0; f <= HISTORY_LAST; f++)
        begun[f] = endings_all(&t->of[f].endings) + h->latest.dropped.functions[f];
    for (uint8_t f = 1; f <= (uint8_t)COMMAND_PROPOSE; f++)
        if (begun[f] && command_name(f)) put_int(each, command_name(f), begun[f]);
    for (uint8_t f = HISTORY_TRANSACTION + 1; f <= (uint8_t)HISTORY_LAST; f++)
        if (begun[f]) put_int(each, history_function_name(f), begun[f]);
    json_object_set_new(root, "by_operation", each);
    if (!begun[HISTORY_TRANSACTION]) return;
    const size_t *ended = t->of[HISTORY_TRANSACTION].endings.of;
    put_int(each, "transaction", begun[HISTORY_TRANSACTION]);
    json_object_set_new(root, "transactions",
                        json_pack("{s:I, s:I, s:I, s:I}", "begun", (json_int_t)begun[HISTORY_TRANSACTION], "committed",
                                  (json_int_t)ended[ENDING_OK], "first_try",
                                  (json_int_t)(ended[ENDING_OK] - h->latest.restarted), "conflicts",
                                  (json_int_t)ended[ENDING_ABORTED]));
}

/* Without a rate, no latency includes the wait for a session, so an outage at the start of a load could leave no sign.
 * Failed operations are a sign already. */
static void add_session_wait(json_t *root, const struct history_tally *t, const struct history *h) {
    if (!t->all.latencies.count || served_share(&t->all) < 1) return;
    if (h->latest.session_wait_ns - LONG_SESSION_WAIT > ranked_percentile(&t->all.latencies, 1))
        put_real(root, "session_wait", (double)h->latest.session_wait_ns / 1e9);
}

static void add_figures(json_t *root, struct cluster *c, const struct history *h) {
    uint32_t load = (uint32_t)h->loads.count;
    struct history_tally *t = load ? &c->load_tally : &c->tally;
    double values[MEASURES];
    if (t->scope.load != load) tally_free(t);
    t->scope.load = load;
    double seconds = measure_clients(c, h, t, 0, values);
    json_t *latency = json_object();
    put_int(root, "clients", client_count(c, h));
    endings_put(root, &t->all.endings);
    if (face_of(c->config.protocol)->instances) put_int(root, "chosen", t->all.endings.chosen);
    for (size_t i = MEASURE_P50; i <= MEASURE_MAX; i++)
        json_object_set_new(latency, measure_names[i], figure_value(values[i]));
    json_object_set_new(root, "latency", latency);
    add_operations(root, t, h);
    json_object_set_new(root, "goodput", figure_value(values[MEASURE_GOODPUT]));
    json_object_set_new(root, "throughput", seconds > 0 ? json_real((double)h->latest.answers / seconds) : json_null());
    put_int(root, "resent", h->latest.resent);
    put_real(root, "backlog", measure_backlog(h));
    if (c->config.options.runtime == RUNTIME_SIM) add_session_wait(root, t, h);
}

const char *report_load(struct cluster *c) {
    char text[ERROR_TEXT_MAX];
    json_t *root = json_object();
    add_figures(root, c, cluster_history(c));
    add_busiest(c, root);
    json_object_set_new(root, "availability", availability_value(c, text, sizeof text));
    return dump_value(root, &c->text, 15);
}
