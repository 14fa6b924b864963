/* A cluster whose nodes are threads. */
#include <stdio.h>

#include "runtime/live/hosting.h"
#include "runtime/live/log.h"

static qrt_status open_actor(struct live *l, struct actor *a, uint16_t id, struct error *e) {
    qrt_status status = actor_init(a, l, id, NULL, NULL, -1, e);
    return status ? status : sockets_bind(&a->sockets, -1, e);
}

static qrt_status open_sockets(struct live *l, struct error *e) {
    uint16_t n = live_node_count(l);
    l->net.board = mem_zero(1, sizeof *l->net.board);
    qrt_status status = net_open(&l->net, (n + 1) * (n + 2) + 16, e);
    if (!status) status = open_actor(l, &l->clients.actor, 0, e);
    for (uint16_t i = 1; i <= n && !status; i++) {
        status = open_actor(l, &l->nodes[i].actor, i, e);
        node_init(&l->nodes[i]);
    }
    for (uint16_t i = 1; i <= n && !status; i++) status = sockets_connect(&l->nodes[i].actor.sockets, e);
    return status ? status : sockets_connect(&l->clients.actor.sockets, e);
}

static qrt_status start(struct live *l, struct error *e) {
    uint16_t n = live_node_count(l);
    char name[16];
    qrt_status status = log_open_named(l, 0, e);
    if (!status) status = open_sockets(l, e);
    if (!status) status = live_disks(l, e);
    for (uint16_t i = 1; i <= n && !status; i++) {
        if (i > live_there(l))
            node_prepare(&l->nodes[i]);
        else
            status = node_start(&l->nodes[i], e);
        if (!status) node_publish(&l->nodes[i]);
    }
    if (!status) status = clients_start(&l->clients, e);
    for (uint16_t i = 1; i <= n && !status; i++) {
        struct actor *a = &l->nodes[i].actor;
        snprintf(name, sizeof name, "qrt-n%u", i);
        status = thread_start(&a->thread, &a->running, node_main, &l->nodes[i], name, e);
    }
    if (!status) status = director_start(l, e);
    return status ? status : metrics_start(l, 1, n, l->config.options.metrics, false, e);
}

void thread_order(struct live *l, uint16_t node, struct order *o) {
    struct actor *a = &l->nodes[node].actor;
    if (o->ticket)
        order_give(a, o);
    else if (a->live) /* else the node runs elsewhere, with its own director */
        order_wait(a, o);
}

const struct hosting threads_hosting = {
    .start = start,
    .order = thread_order,
    .arrivals = actor_receive,
    .answer = live_answer,
};
