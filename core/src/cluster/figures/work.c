#include "cluster/figures/work.h"

#include "cluster/figures/measure.h"
#include "cluster/reports/values.h"

#define BOTTLENECK 0.9 /* a resource that is busy for this share of the time makes messages wait for many others */

#define LONG_SESSION_WAIT 100000000 /* ns more than the longest latency */

enum { RESOURCES = 3 };
static const char *const resources[RESOURCES] = {"processor", "sending", "receiving"};

static bool is_costly(const struct cluster *c) {
    const struct cluster_options *o = &c->config.options;
    return o->runtime == RUNTIME_SIM && (o->message_time || o->processor || o->card);
}

void work_begin(struct cluster *c) {
    if (c->loaded || !is_costly(c)) return;
    c->work.since = cluster_now(c);
    c->work.count = (uint16_t)c->config.options.nodes;
    c->work.before = mem_zero(c->work.count + 1u, sizeof *c->work.before);
    for (uint16_t i = 1; i <= c->work.count; i++) c->work.before[i] = cluster_view(c, i).busy;
}

static void shares(struct cluster *c, uint16_t place, double of[RESOURCES]) {
    static const struct node_busy idle;
    const struct node_busy *before = place <= c->work.count ? &c->work.before[place] : &idle,
                           now = cluster_view(c, place).busy;
    double time = (double)(cluster_now(c) - c->work.since);
    const int64_t busy[RESOURCES] = {now.processor - before->processor, now.sending - before->sending,
                                     now.receiving - before->receiving};
    for (size_t i = 0; i < RESOURCES; i++) of[i] = time > 0 && busy[i] > 0 ? (double)busy[i] / time : 0;
}

void add_busy(struct cluster *c, uint16_t place, json_t *node) {
    double of[RESOURCES];
    if (!is_costly(c)) return;
    shares(c, place, of);
    json_t *busy = json_object();
    for (size_t i = 0; i < RESOURCES; i++) put_real(busy, resources[i], of[i]);
    json_object_set_new(node, "busy", busy);
}

void add_busiest(struct cluster *c, json_t *report) {
    double most = -1, of[RESOURCES];
    uint16_t node = 0;
    size_t which = 0;
    if (!is_costly(c)) return;
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        shares(c, i, of);
        for (size_t k = 0; k < RESOURCES; k++) {
            if (of[k] <= most) continue;
            most = of[k];
            node = i;
            which = k;
        }
    }
    json_object_set_new(report, "busiest",
                        json_pack("{s:i, s:s, s:f, s:b}", "node", cluster_number(c, node), "resource", resources[which],
                                  "busy", most, "bottleneck", most >= BOTTLENECK));
}

/* Without a rate, no latency includes the wait for a session, so an outage at the start of a load could leave no sign.
 * The start of the cluster is no outage, and failed operations are a sign already. */
static void add_session_wait(struct cluster *c, json_t *report) {
    const struct history_tally *t = &c->tally;
    if (c->config.options.runtime != RUNTIME_SIM || !t->load.since || c->workload.rate > 0) return;
    if (!t->all.latencies.count || served_share(&t->all) < 1) return;
    int64_t waited = cluster_history(c)->waiting_ns - t->load.since;
    if (waited - LONG_SESSION_WAIT > ranked_percentile(&t->all.latencies, 1))
        put_real(report, "session_wait", (double)waited / 1e9);
}

void add_rates(struct cluster *c, json_t *report) {
    const struct history *h = cluster_history(c);
    const struct history_tally *t = &c->tally;
    double goodput = tally_rate(t, t->all.endings.of[ENDING_OK], h, cluster_now(c));
    double throughput = tally_rate(t, h->answers, h, cluster_now(c));
    json_object_set_new(report, "goodput", goodput < 0 ? json_null() : json_real(goodput));
    json_object_set_new(report, "throughput", throughput < 0 ? json_null() : json_real(throughput));
    put_int(report, "resent", h->resent);
    put_real(report, "backlog", measure_backlog(c));
    add_session_wait(c, report);
}
