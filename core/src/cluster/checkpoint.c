/* Checkpoints on request: each node that is up saves what it has applied.
 *
 * A user who has just seen a value committed expects it in the checkpoint, but followers learn of the commit a
 * heartbeat later. So the call first waits for them, for a limited time: a node that is cut off saves what it has. */
#include "cluster/cluster.h"

#include <stdio.h>

#define PATIENCE INT64_C(1000000000)

enum { HEARS = 1, SAVES = 2 }; /* *index between calls */

struct saved {
    uint16_t nodes;   /* that are up */
    uint64_t least;   /* every such node has a checkpoint up to this index */
    uint64_t commit;  /* the highest commit index among them */
    uint64_t skipped; /* checkpoints skipped so far because a disk was full */
};

static struct saved saved_now(struct cluster *c) {
    struct saved s = {.least = UINT64_MAX};
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        if (!v.up || v.paused) continue;
        s.nodes++;
        s.skipped += v.skipped;
        if (v.status.saved < s.least) s.least = v.status.saved;
        if (v.status.commit > s.commit) s.commit = v.status.commit;
    }
    return s;
}

static qrt_status begin_checkpoint(struct cluster *c, struct error *e) {
    struct saved s = saved_now(c);
    if (cluster_refuses(c, FEATURE_CHECKPOINTS, e)) return e->status;
    if (!s.nodes) return error_set(e, QRT_EDOWN, "no node is up to take a checkpoint");
    c->saving = (struct saving){cluster_now(c) + PATIENCE, s.commit, s.skipped};
    return QRT_OK;
}

static qrt_status hear(struct cluster *c, int64_t until, int64_t slice_ns, struct error *e) {
    char condition[40];
    bool patient = c->saving.until < until;
    snprintf(condition, sizeof condition, "applied >= %llu", (unsigned long long)c->saving.commit);
    qrt_status status = cluster_run(c, patient ? c->saving.until : until, condition, slice_ns, e);
    if (status != QRT_ETIMEOUT || !patient) return status;
    error_clear(e);
    return QRT_OK;
}

qrt_status cluster_checkpoint(struct cluster *c, int64_t until, int64_t slice_ns, uint64_t *index, struct error *e) {
    qrt_status status = *index ? QRT_OK : begin_checkpoint(c, e);
    struct directive save = {.verb = FAULT_CHECKPOINT, .timing = FAULT_AT, .target = FAULT_ALL};
    char full[ERROR_TEXT_MAX / 2] = "";
    if (!status && *index != SAVES) {
        *index = HEARS;
        status = hear(c, until, slice_ns, e);
        if (!status) status = cluster_direct(c, &save, e);
    }
    if (status) return status;
    *index = SAVES;
    status = cluster_run(c, until, "saved", slice_ns, e);
    if (status) return status;
    struct saved s = saved_now(c);
    if (!s.nodes) return error_set(e, QRT_EDOWN, "every node went down before its checkpoint was durable");
    if (s.skipped > c->saving.skipped)
        return error_set(e, QRT_EFULL, "a checkpoint was skipped because a disk is full%s%s",
                         cluster_full(c, full, sizeof full) ? ": " : "", full);
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        const char *why = view_condition(&v, NODE_UNSAVED);
        if (why) return error_set(e, QRT_ESCRIPT, "n%u: it takes no snapshot: %s", v.node, why);
    }
    *index = s.least;
    return QRT_OK;
}
