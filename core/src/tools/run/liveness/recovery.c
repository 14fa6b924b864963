/* If a protocol recovers from its peers, each restarted node must recover once the faults are healed. Otherwise one
 * node that never reports its recovery would keep all others from crashing, and the campaign would pass untested. */
#include "base/text.h"
#include "tools/run/liveness/parts.h"

static uint16_t recovering_node(struct runner *r) {
    for (uint16_t node = 1; node <= r->result.nodes; node++) {
        struct node_view v = cluster_view(r->cluster, node);
        bool honest = !node_list_has(protocol_byzantine(r->own), node);
        if (honest && v.up && v.status.role == QRT_ROLE_RECOVERING) return node;
    }
    return 0;
}

void liveness_await_recovery(struct runner *r) {
    if (!r->own || !r->own->model->recovers_from_peers) return;
    if (*r->stuck || r->result.broken.assumes || runner_violated(r)) return;
    int64_t from = runner_now(r) > r->calm ? runner_now(r) : r->calm;
    int64_t deadline = time_add(from, (1 + RUN_GRACE) * runner_patience(r));
    for (int64_t until = runner_now(r); until < deadline && recovering_node(r);) {
        until = time_add(until, spec_recovery_unit(&r->spec));
        r->cluster->class->run(r->cluster->runtime, until, NULL, 0);
    }
    uint16_t node = recovering_node(r);
    if (!node) return;
    text_format(r->stuck, sizeof r->stuck,
                "n%u was still recovering, long after all faults were healed; with `recovers_from_peers`, a restarted "
                "node must call `become` when it has recovered",
                node);
    r->probe_deadline = runner_now(r);
}
