/* What is wrong with a cluster, as its nodes see it. Their reports come from the views that they publish; nothing
 * else is asked. A node that is down or paused gives no report. */
#include <jansson.h>
#include <stdlib.h>

#include "cluster/cluster.h"
#include "cluster/json/values.h"
#include "components/detect/diagnose.h"

#define FINDINGS_MAX 256

static struct node_report *ask_nodes(struct cluster *c, uint16_t nodes) {
    struct node_report *reports = mem_zero((size_t)nodes + 1, sizeof *reports);
    for (uint16_t i = 1; i <= nodes; i++) {
        struct node_view v = cluster_view(c, i);
        view_report(&v, &reports[i]);
    }
    return reports;
}

static json_t *set_value(node_set nodes) {
    json_t *list = json_array();
    for (uint16_t i = 1; i <= DIAGNOSE_NODES; i++)
        if (nodes >> (i - 1) & 1) json_array_append_new(list, json_integer(i));
    return list;
}

static json_t *finding_value(const struct finding *f) {
    return json_pack("{s:s, s:o, s:o, s:o, s:b, s:s}", "what", trouble_name(f->what), "node",
                     f->node ? json_integer(f->node) : json_null(), "from", set_value(f->from), "to", set_value(f->to),
                     "both", f->both, "text", f->text);
}

const char *report_diagnosis(struct cluster *c, struct error *e) {
    uint16_t nodes = (uint16_t)c->config.options.nodes;
    bool changed = false;
    if (cluster_refuses(c, FEATURE_DIAGNOSIS, e)) return NULL;
    for (uint16_t i = 1; i <= nodes && c->remote; i++) changed = changed || strcmp(cluster_part(c, i), "voter") != 0;
    if (changed) {
        error_set(e, QRT_EUNSUPPORTED, NO_DIAGNOSIS);
        return NULL;
    }
    if (nodes > DIAGNOSE_NODES || c->config.watch.peers) {
        error_set(
            e, QRT_EUNSUPPORTED,
            "a diagnosis needs at most %d nodes, of which each monitors all others; status() has the suspects of each",
            DIAGNOSE_NODES);
        return NULL;
    }
    if (!c->config.watch.on || nodes < 2) {
        error_set(e, QRT_EINVAL, "%s",
                  nodes < 2
                      ? "a diagnosis needs at least two nodes, because other nodes have to observe the faulty one"
                      : "a diagnosis needs a failure detector: make the cluster with detector=\"phi\", for example");
        return NULL;
    }
    struct node_report *reports = ask_nodes(c, nodes);
    struct finding *found = mem_zero(FINDINGS_MAX, sizeof *found);
    size_t count = diagnose(reports, nodes, c->config.watch.interval_ns, found, FINDINGS_MAX);
    struct buffer text = {0};
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        buffer_printf(&text, "%s%s", i ? "\n" : "", found[i].text);
        json_array_append_new(list, finding_value(&found[i]));
    }
    if (!count) buffer_printf(&text, "the nodes see nothing wrong");
    json_t *root = json_pack("{s:b, s:s, s:o}", "healthy", !count, "text", buffer_text(&text), "findings", list);
    dump_value(root, &c->text, 15);
    buffer_free(&text);
    free(found);
    free(reports);
    return (const char *)c->text.data;
}
