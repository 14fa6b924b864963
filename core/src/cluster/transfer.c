/* Leadership transfer on request: before a node is stopped, or to move the leader near the clients. */
#include "cluster/cluster.h"

/* Checks what the caller can see; the leader may still refuse. */
static qrt_status check_successor(struct cluster *c, uint16_t to, struct error *e) {
    uint16_t place = cluster_place(c, to, e);
    if (!place) return QRT_ENOTFOUND;
    struct node_view v = cluster_view(c, place);
    if (c->remote) return QRT_OK; /* this client may not have heard from it yet: the leader decides */
    if (!v.up || v.paused)
        return error_set(e, QRT_EDOWN, "n%u is %s and cannot take over", to, v.up ? "paused" : "down");
    if (v.status.role == QRT_ROLE_RECOVERING)
        return error_set(e, QRT_EFAILED, "n%u lost its data and has not caught up yet: it may not lead", to);
    return QRT_OK;
}

static qrt_status begin_transfer(struct cluster *c, uint16_t to, uint16_t *leader, struct error *e) {
    struct directive d = {.verb = FAULT_TRANSFER, .timing = FAULT_AT, .target = to ? FAULT_NODE : 0};
    if (cluster_refuses(c, FEATURE_TRANSFER, e)) return e->status;
    if (to && check_successor(c, to, e)) return e->status;
    if (to) d.node = cluster_place(c, to, e);
    if (cluster_leader(c, leader, e)) return e->status;
    return *leader == to ? QRT_OK : cluster_direct(c, &d, e);
}

static qrt_status judge_transfer(uint16_t from, uint16_t to, uint16_t leader, struct error *e) {
    if (leader == from && to)
        return error_set(e, QRT_EFAILED, "n%u stays the leader: n%u did not acknowledge the whole log in time", from,
                         to);
    if (leader == from)
        return error_set(e, QRT_EFAILED, "n%u stays the leader: no other node acknowledged the whole log in time",
                         from);
    if (to && leader != to)
        return error_set(e, QRT_EFAILED, "n%u transferred leadership to n%u, but n%u was elected", from, to, leader);
    return QRT_OK;
}

qrt_status cluster_transfer(struct cluster *c, uint16_t to, int64_t until, int64_t slice_ns, uint16_t *leader,
                            struct error *e) {
    qrt_status status = *leader ? QRT_OK : begin_transfer(c, to, leader, e);
    if (status == QRT_ENOLEADER || *leader == NOT_BEGUN) { /* an election is in progress */
        *leader = NOT_BEGUN;
        status = cluster_run(c, until, "settled", slice_ns, e);
        if (!status || status == QRT_ETIMEOUT) status = begin_transfer(c, to, leader, e);
    }
    if (status || *leader == to) return status;
    uint16_t from = *leader;
    status = cluster_run(c, until, "settled", slice_ns, e);
    if (status) return status;
    *leader = cluster_number(c, c->class->leader(c->runtime));
    return judge_transfer(from, to, *leader, e);
}
