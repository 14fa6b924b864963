/* Operations that block, across the ABI (machine/coordination.h). */
#include "machine/coordination.h"

#include "abi/cluster.h"

static qrt_status submit(qrt_cluster *q, uint16_t client, enum feature feature, struct coordination *what,
                         uint64_t *ticket) {
    struct cluster *c = q->cluster;
    struct error *e = &q->handle.error;
    struct buffer request = {0};
    if (!ticket) return error_set(e, QRT_EINVAL, "ticket must not be NULL");
    if (what->wait_ns < 0)
        return error_set(e, QRT_ERANGE, "a time to wait must not be negative: %lld ns", (long long)what->wait_ns);
    if (cluster_refuses(c, feature, e) || cluster_commands(c, COMMAND_GET, e)) return e->status;
    if (what->wait_ns == INT64_MAX && c->class->step) what->wait_ns = PATIENCE_NS;
    cluster_judge_reset(c);
    coordination_encode(what, &request);
    qrt_status status = cluster_submit(c, client, CLIENT_COORDINATE, bytes_of(request.data, request.size), ticket, e);
    buffer_free(&request);
    return status;
}

/* what: "key" or "name". */
static qrt_status check_name(qrt_cluster *c, const char *what, const uint8_t *name, size_t size) {
    if (size && !name) return error_set(&c->handle.error, QRT_EINVAL, "%s must not be NULL", what);
    if (size <= COMMAND_KEY_MAX) return QRT_OK;
    return error_set(&c->handle.error, QRT_ETOOLARGE, "a %s holds at most %u bytes, not %zu", what, COMMAND_KEY_MAX,
                     size);
}

QRT_API qrt_status qrt_client_wait(qrt_cluster *c, uint16_t client, const uint8_t *key, size_t key_size, uint64_t since,
                                   int64_t timeout_ns, uint64_t *ticket) {
    ENTER(c);
    qrt_status status = check_name(c, "key", key, key_size);
    struct coordination what = {.kind = COORDINATION_WAIT, .index = since, .wait_ns = timeout_ns};
    if (!status) what.rest = bytes_of(key, key_size);
    return handle_leave(&c->handle, status ? status : submit(c, client, FEATURE_WAITS, &what, ticket));
}

QRT_API qrt_status qrt_client_cancel(qrt_cluster *c, uint64_t ticket) {
    ENTER(c);
    const struct proposal *p = cluster_proposal(c->cluster, ticket, &c->handle.error);
    if (!p) return handle_leave(&c->handle, QRT_ENOTFOUND);
    cluster_judge_reset(c->cluster);
    c->cluster->class->call_clients(c->cluster->runtime, &(struct client_call){CLIENT_CANCELS, p->inner});
    return handle_leave(&c->handle, QRT_OK);
}
