/* What a stuck run says. */
#include "base/unicode.h"
#include "cluster/verdict/steps.h"
#include "protocol/shared/models.h"
#include "tools/run/liveness/parts.h"

#define NODES_NAMED 8

/* Appends the nodes that pass the test, as in "n1 and n2", after `before`. Returns their number. */
unsigned stuck_say_nodes(struct runner *r, const char *before, node_test *test, struct buffer *out) {
    uint16_t ids[SIM_NODES_MAX] = {0}, count = 0;
    char names[NODES_NAMED * sizeof " and n1000"];
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        if (test(r, i)) ids[count++] = i;
    nodes_text(ids, count > NODES_NAMED ? 1 : count, names, sizeof names);
    if (count) buffer_printf(out, "%s%s", before, names);
    if (count > NODES_NAMED) buffer_printf(out, " and %d other nodes", count - 1);
    return count;
}

bool runner_is_down(struct runner *r, uint16_t node) {
    struct node_view v = cluster_view(r->cluster, node);
    return !v.up || v.paused;
}

bool runner_holds_requests(struct runner *r, uint16_t node) {
    return !runner_is_down(r, node) && r->cluster->class->unanswered(r->cluster->runtime, node, INT64_MAX);
}

/* Ends the text with the nodes that were down, and those at which requests waited. Frees it. */
void stuck_end(struct runner *r, struct buffer *text) {
    unsigned down = stuck_say_nodes(r, "; ", runner_is_down, text);
    if (down) buffer_printf(text, " %s down", down > 1 ? "were" : "was");
    stuck_say_nodes(r, "; requests were waiting at ", runner_holds_requests, text);
    if (down && r->liveness && liveness_core_size(r) < r->result.nodes)
        buffer_printf(text,
                      ". The test takes down as many nodes as `crashes` in the fault model allows, except those "
                      "in `never_fail`%s",
                      voters_reported(r) ? "" : ". If only some nodes vote, report them with `note_voters`");
    text_fit(r->stuck, sizeof r->stuck, "%s", buffer_text(text));
    buffer_free(text);
    cluster_steps_note_stuck(r->cluster);
}

void stuck_say_wait(struct runner *r, struct buffer *out) {
    unsigned running = 0;
    for (uint16_t i = 1; i <= r->result.nodes; i++) running += !runner_is_down(r, i);
    buffer_printf(out, " within %.4g s, although all faults were healed and %u of %u node(s) ran",
                  (double)(r->probe_deadline - r->probe_began) / 1e9, running, r->result.nodes);
}

/* The run has healed the network and has stopped some nodes itself, so neither is the cause. */
void stuck_unanswered(struct runner *r) {
    struct cluster *c = r->cluster;
    struct buffer text = {0};
    bool by_majority = !r->own || model_down(r->own->model->crashes, r->result.nodes) <= (r->result.nodes - 1) / 2;
    const char *what = c->config.shards.count ? "a shard's leader committed nothing"
                       : r->reader            ? "no node answered a read"
                                              : "no node answered a proposal";
    bool hindered = by_majority && cluster_hindered(c, r->stuck, sizeof r->stuck);
    buffer_printf(&text, "%s", hindered ? r->stuck : what);
    if (!hindered) stuck_say_wait(r, &text);
    if (!hindered && r->own && !r->liveness)
        buffer_printf(&text, "; if the nodes answer, but too late, give a `workload` with fewer clients");
    stuck_end(r, &text);
}
