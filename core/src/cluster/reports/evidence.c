/* See evidence.h. */
#include "cluster/reports/evidence.h"

#include <string.h>

#include "cluster/cluster.h"
#include "cluster/reports/values.h"

void add_evidence(json_t *property, struct evidence e) {
    put_int(property, "judged", e.judged);
    put_text(property, "evidence", evidence_words(e).text);
}

json_t *left_out_value(const struct cluster *c) {
    json_t *all = json_object();
    const char *name, *why;
    for (size_t i = 0; c && c->checkers && (name = checkers_left_out(c->checkers, i, &why)); i++)
        put_text(all, name, why);
    if (c && c->config.machine == &c->machine && cluster_promises_linearizability(c))
        put_text(all, "linearizability", "there is no model of your own state machine");
    if (c && c->checkers && c->config.protocol->log && c->config.protocol->log->judged_as &&
        !cluster_promises_linearizability(c))
        put_text(all, "linearizability", "this mode may lose acknowledged writes, by design");
    return all;
}

void add_raised(json_t *report, const uint64_t raisers[SIM_NODE_WORDS], const char *why) {
    json_t *nodes = json_array();
    for (int i = 0; i < SIM_NODES_MAX; i++)
        if (raisers[i / 64] >> i % 64 & 1) json_array_append_new(nodes, json_integer(i + 1));
    json_object_set_new(report, "raised", nodes);
    json_object_set_new(report, "why_raised", text_value(bytes_of(why, strcspn(why, "\n"))));
}
