/* The voters that the nodes of a custom protocol report, and the quorums that the liveness test leaves them.
 *
 * While members change, nodes report different voters. The test cannot tell which are in force, so it respects all.
 *
 * If the voters change during the test, the nodes that their quorum needs come back. If crashed nodes stay down, the
 * run is not stuck, and has the caveat assumption-broken. */
#include "protocol/shared/models.h"
#include "tools/run/liveness/parts.h"

static bool is_byzantine(const struct runner *r, uint16_t node) {
    return node_list_has(protocol_byzantine(r->own), node);
}

/* Empty if the node is down or Byzantine, or has reported none. */
static struct node_list voters_of(struct runner *r, uint16_t node) {
    if (!r->own || !r->own->user->node || is_byzantine(r, node)) return (struct node_list){0};
    struct node_view v = cluster_view(r->cluster, node);
    return v.up && v.state ? r->own->user->node(v.state).voters : (struct node_list){0};
}

/* How many more of these voters may go down. Negative: they have no quorum. absent: by id. */
static int voters_to_spare(const struct runner *r, struct node_list voters, const bool *absent) {
    int spare = model_down(r->own->model->crashes, voters.count);
    if (spare >= voters.count) spare = voters.count - 1;
    if (spare < 0) spare = 0;
    for (uint16_t i = 0; i < voters.count; i++) spare -= absent[voters.ids[i]];
    return spare;
}

bool voters_reported(struct runner *r) {
    for (uint16_t node = 1; node <= r->result.nodes; node++)
        if (voters_of(r, node).count) return true;
    return false;
}

/* Marks the nodes that no quorum can count on, and returns their number. */
static uint16_t mark_unreliable(struct runner *r, bool *absent) {
    struct cluster_seen seen;
    uint16_t count = 0;
    r->cluster->class->look(r->cluster->runtime, 0, &seen);
    for (uint16_t node = 1; node <= r->result.nodes; node++) {
        absent[node] = runner_is_down(r, node) || seen.node[node].armed || is_byzantine(r, node) ||
                       cluster_view(r->cluster, node).status.role == QRT_ROLE_RECOVERING;
        count += absent[node];
    }
    return count;
}

static bool all_name(const struct node_list *reports, uint16_t count, uint16_t node) {
    for (uint16_t i = 0; i < count; i++)
        if (reports[i].count && !node_list_has(reports[i], node)) return false;
    return true;
}

static bool is_needed(const struct runner *r, const struct node_list *reports, const bool *absent, uint16_t node) {
    for (uint16_t i = 0; i < r->result.nodes; i++)
        if (node_list_has(reports[i], node) && voters_to_spare(r, reports[i], absent) <= 0) return true;
    return false;
}

/* The nodes that certainly vote go first, so that former voters do not use up what may be down. */
void voters_spare(struct runner *r, uint16_t *order, uint16_t most) {
    struct node_list reports[SIM_NODES_MAX];
    bool absent[SIM_NODES_MAX + 1] = {false}, stops[SIM_NODES_MAX + 1] = {false};
    uint16_t n = r->result.nodes, down = mark_unreliable(r, absent);
    for (uint16_t node = 1; node <= n; node++) reports[node - 1] = voters_of(r, node);
    for (int pass = 0; pass < 2; pass++)
        for (uint16_t i = 0; i < n && down < most; i++) {
            uint16_t node = order[i];
            if (!node || absent[node] || (!pass && !all_name(reports, n, node))) continue;
            if (is_needed(r, reports, absent, node)) continue;
            absent[node] = stops[node] = true;
            down++;
        }
    for (uint16_t i = 0; i < n; i++)
        if (!stops[order[i]]) order[i] = 0;
}

uint16_t voters_missed(struct runner *r) {
    bool absent[SIM_NODES_MAX + 1] = {false};
    if (!voters_reported(r)) return 0;
    mark_unreliable(r, absent);
    for (uint16_t node = 1; node <= r->result.nodes; node++) {
        struct node_list voters = voters_of(r, node);
        if (runner_is_down(r, node) || voters_to_spare(r, voters, absent) >= 0) continue;
        for (uint16_t i = 0; i < voters.count; i++)
            if (r->taken_down[voters.ids[i]]) return voters.ids[i];
    }
    return 0;
}

bool voters_lack_quorum_without(struct runner *r, const bool *absent) {
    for (uint16_t node = 1; node <= r->result.nodes; node++)
        if (!runner_is_down(r, node) && voters_to_spare(r, voters_of(r, node), absent) < 0) return true;
    return false;
}

bool voters_lack_quorum(struct runner *r) {
    bool down[SIM_NODES_MAX + 1] = {false};
    for (uint16_t node = 1; node <= r->result.nodes; node++) down[node] = runner_is_down(r, node);
    return voters_lack_quorum_without(r, down);
}
