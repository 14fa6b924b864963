#include "cluster/wait_limit.h"

#include "cluster/cluster.h"

static uint64_t highest_commit(struct cluster *c) {
    uint64_t highest = 0;
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        if (v.status.commit > highest) highest = v.status.commit;
    }
    return highest;
}

int64_t wait_limit_end(struct cluster *c, const struct condition *condition, int64_t until) {
    struct wait_limit *p = &c->patience;
    bool comes = condition->kind == CONDITION_IDLE || condition->kind == CONDITION_EVENTS;
    bool moves = condition->kind == CONDITION_COMMIT || condition->kind == CONDITION_APPLIED;
    if (until != INT64_MAX || comes || !c->class->step) return until;
    int64_t now = cluster_now(c);
    uint64_t commit = moves ? highest_commit(c) : 0;
    if (!p->until || p->seen != now || p->commit != commit) *p = (struct wait_limit){now + PATIENCE_NS, now, commit};
    return p->until;
}

void wait_limit_advise(const struct cluster *c, int64_t until, struct error *e) {
    if (!e || until == INT64_MAX) return;
    struct error why = *e;
    error_set(e, why.status, "%s; the wait ended at %.6g s: to wait longer, raise `timeout` (default: %g s)", why.text,
              (double)until / 1e9, (double)c->config.options.timeout / 1e9);
}

void wait_limit_note(struct cluster *c, int status) {
    c->patience.seen = cluster_now(c);
    if (status != QRT_MORE) c->patience = (struct wait_limit){0};
}
