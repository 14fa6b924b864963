#include "cluster/figures/work.h"

#include "cluster/reports/values.h"

#define BOTTLENECK 0.9 /* a resource that is busy for this share of the time makes messages wait for many others */

enum { RESOURCES = 3 };
static const char *const resources[RESOURCES] = {"processor", "sending", "receiving"};

static bool is_costly(const struct cluster *c) {
    const struct cluster_options *o = &c->config.options;
    return o->runtime == RUNTIME_SIM && (o->message_time || o->processor || o->card);
}

static void shares(struct cluster *c, uint16_t place, double of[RESOURCES]) {
    struct period window = load_window(cluster_history(c), cluster_now(c));
    const struct node_busy done = cluster_view(c, place).busy;
    const int64_t busy[RESOURCES] = {done.processor, done.sending, done.receiving};
    double time = (double)(window.to - window.from);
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
