/* Connects the repairer (runtime/repair.h) to a live cluster, on the director's thread. */
#include "runtime/live/hosting.h"
#include "runtime/live/log.h"

struct occasion {
    struct live *live;
    int64_t time; /* of the event that announces the repair */
};

static struct live *live_at(void *occasion) {
    return ((struct occasion *)occasion)->live;
}

static void suspects(void *occasion, uint16_t node, uint64_t who[2]) {
    struct shown *shown = live_at(occasion)->nodes[node].shown;
    robust_lock(&shown->mutex);
    memcpy(who, shown->view.suspects, 2 * sizeof *who);
    os_unlock(&shown->mutex);
}

static bool propose(void *occasion, uint16_t leader, struct bytes why, uint64_t *ticket) {
    struct order what = {.kind = ORDER_PROPOSE, .detail = ENTRY_REPAIR};
    return live_give(live_at(occasion), leader, &what, why, ticket) == QRT_OK;
}

static bool ticket(void *occasion, uint64_t number, struct ticket *out) {
    struct live *l = live_at(occasion);
    os_lock(&l->ticket_mutex);
    const struct ticket *t = tickets_at(&l->tickets, number);
    if (t) *out = *t;
    os_unlock(&l->ticket_mutex);
    return t != NULL;
}

static void forget(void *occasion, uint64_t number) {
    struct live *l = live_at(occasion);
    os_lock(&l->ticket_mutex);
    tickets_forget(&l->tickets, number);
    os_unlock(&l->ticket_mutex);
}

static void tell(void *occasion, const qrt_event *e) {
    struct occasion *o = occasion;
    o->time = director_tell(o->live, e);
    if (e->group)
        log_line(o->live->log, LOG_WARN, e->node, "is away, and was replaced in shard %u", e->group);
    else
        log_line(o->live->log, LOG_WARN, e->node, "is repaired (%s), as index %llu of the log decided",
                 trace_repair_name(e->detail), (unsigned long long)e->index);
}

static void act(void *occasion, const struct directive *d) {
    struct occasion *o = occasion;
    director_do(o->live, d, o->time);
}

static void report(void *occasion, uint16_t node, struct node_report *out) {
    struct shown *shown = live_at(occasion)->nodes[node].shown;
    robust_lock(&shown->mutex);
    view_report(&shown->view, out);
    os_unlock(&shown->mutex);
}

static void leave(void *occasion, uint16_t node) {
    struct live *l = live_at(occasion);
    struct order o = {.kind = ORDER_CALL, .call = clients_hear_more, .operations = UINT64_C(1) << (node - 1)};
    order_wait(&l->clients.actor, &o);
}

static void look(void *occasion, uint16_t group, struct cluster_seen *out) {
    live_look(live_at(occasion), group, out);
}

static void change(void *occasion, uint16_t leader, uint16_t group, const struct wish *w) {
    struct live *l = live_at(occasion);
    struct order o = {.kind = ORDER_CHANGE, .detail = (uint8_t)group};
    buffer_append(&o.data, w, sizeof *w);
    l->hosting->order(l, leader, &o);
    buffer_free(&o.data);
}

static const struct repair_port means = {suspects, propose, ticket, forget, tell, act, report, leave, look, change};

void director_repair(struct live *l) {
    struct occasion o = {l, 0};
    struct cluster_seen seen;
    int64_t now = live_now(l);
    if (now < l->director.repairs_at) return;
    live_look(l, shards_first(&l->config.shards), &seen);
    l->director.repairs_at = repair_look(l->director.repairer, now, &seen, &means, &o);
}
