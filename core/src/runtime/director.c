#include "runtime/director.h"

#include "fault/verbs.h"
#include "runtime/runtime.h"

struct wish director_wish(const struct directive *d) {
    struct wish w = {.what = (uint8_t)(d->verb - FAULT_TRANSFER + CHANGE_LEADER)};
    if (d->node) w.nodes[w.count++] = d->node;
    for (uint16_t i = 1; i <= SIM_NODES_MAX && w.count < WISH_MAX; i++)
        if (d->group_of[i]) w.nodes[w.count++] = i;
    return w;
}

uint16_t director_add(const struct places *p, qrt_status (*ask)(void *context, const struct wish *w, struct error *e),
                      void *context, struct error *e) {
    struct wish w = {.what = CHANGE_ADD, .count = 1, .nodes = {p->founders}};
    uint16_t next = (uint16_t)(p->there + (p->there < p->all));
    struct error why;
    qrt_status status = QRT_EINVAL;
    if (p->sharded && next > p->there) return next;
    while (!p->sharded && status == QRT_EINVAL && w.nodes[0] < next) {
        w.nodes[0]++;
        status = ask(context, &w, &why);
    }
    if (status == QRT_EINVAL)
        error_set(e, QRT_EFULL, "no spare is left: the option spares sets their number");
    else if (status)
        error_set(e, status, "%s", why.text);
    return status || w.nodes[0] <= p->there ? 0 : w.nodes[0];
}

qrt_event director_event(const struct fault_action *a, int64_t time) {
    const struct directive *d = &a->directive;
    qrt_event e = {time, d->node, 0, QRT_KIND_FAULT, d->verb, 0, 0, d->id, a->number, d->message};
    if (d->verb != FAULT_CUT && d->verb != FAULT_RECONNECT) return e;
    e.node = d->from ? d->from : d->to;
    e.peer = d->from ? d->to : 0;
    return e;
}

enum fault_miss director_act(const struct fault_action *a, const struct target_view *view,
                             const struct director_means *means, void *context) {
    const struct directive *d = &a->directive;
    const struct cluster_seen *seen = &view->seen;
    enum verb_scope scope = verb_scope(d->verb);
    uint16_t who[SIM_NODES_MAX];
    if (d->verb == FAULT_MOVE) { /* a move takes time, so a client carries it out */
        struct client_job job = {.kind = JOB_MOVE, .slot = (uint16_t)d->slot, .shard = (uint16_t)d->shard};
        if (!seen->groups) return MISS_REFUSED; /* only a run file can ask for that */
        means->client(context, d, &job);
        return MISS_NONE;
    }
    if (scope == SCOPE_MEMBERSHIP) {
        struct wish w = director_wish(d);
        if (!seen_leader(seen) && !seen->groups) return MISS_NO_LEADER;
        means->change(context, d, seen_leader(seen), &w);
        return MISS_NONE;
    }
    if (scope == SCOPE_MESSAGE || scope == SCOPE_ORDER) {
        if (means->move) means->move(context, d);
        return MISS_NONE;
    }
    uint16_t count = targets_hit(view, d, a->random, who);
    bool by_number = (d->target == FAULT_NODE && !a->chosen) || d->target == FAULT_REGION;
    if (count && !by_number && targets_spare(view->config, d->verb, who[0])) return MISS_NO_NODE;
    for (uint16_t i = 0; i < count; i++) means->hit(context, a, who[i]);
    return count ? MISS_NONE : d->target == FAULT_LEADER ? MISS_NO_LEADER : MISS_NO_NODE;
}
