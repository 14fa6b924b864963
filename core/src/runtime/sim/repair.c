/* Connects the repairer (runtime/repair.h) to a simulated cluster. */
#include "runtime/sim/client.h"

static void suspects(void *sim, uint16_t node, uint64_t who[2]) {
    detectors_suspects(&((struct sim *)sim)->nodes[node].host, who, 2);
}

static bool propose(void *sim, uint16_t leader, struct bytes why, uint64_t *ticket) {
    struct sim *s = sim;
    struct sim_node *n = &s->nodes[leader];
    *ticket = tickets_add(&s->tickets, leader, s->now);
    sim_clock(s, n);
    host_propose_repair(&n->host, why, *ticket);
    sim_node_after(n);
    return true;
}

static bool ticket(void *sim, uint64_t number, struct ticket *out) {
    const struct ticket *t = tickets_at(&((struct sim *)sim)->tickets, number);
    if (t) *out = *t;
    return t != NULL;
}

static void forget(void *sim, uint64_t number) {
    tickets_forget(&((struct sim *)sim)->tickets, number);
}

static void tell(void *sim, const qrt_event *e) {
    struct sim *s = sim;
    qrt_event now = *e;
    now.time = s->now;
    trace_emit(&s->trace, &now);
}

static void act(void *sim, const struct directive *d) {
    sim_act(sim, &(struct fault_action){.directive = *d});
}

static void report(void *sim, uint16_t node, struct node_report *out) {
    struct node_view v = {0};
    life_view(&((struct sim *)sim)->nodes[node].life, &v);
    view_report(&v, out);
}

static void leave(void *sim, uint16_t node) {
    struct sim *s = sim;
    s->config.left |= UINT64_C(1) << (node - 1);
    sim_clients_grow(s);
}

static void change(void *sim, uint16_t leader, uint16_t group, const struct wish *w) {
    struct sim *s = sim;
    struct sim_node *n = &s->nodes[leader];
    struct error refused;
    sim_clock(s, n);
    host_change_shard(&n->host, group, w, &refused);
    sim_node_after(n);
}

static const struct repair_port means = {suspects, propose, ticket, forget, tell, act, report, leave, sim_look, change};

void sim_repair(struct sim *s) {
    struct cluster_seen seen;
    sim_look(s, shards_first(&s->config.shards), &seen);
    int64_t next = repair_look(s->repairer, s->now, &seen, &means, s);
    uint32_t event_id = queued_event_take(s);
    queued_event_at(s, event_id)->type = QUEUED_REPAIR;
    queued_event_at(s, event_id)->to = 0;
    sim_schedule(s, next, event_id);
}
