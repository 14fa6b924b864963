/* Kinds of reads by name, and the clock assumptions of leased and cached reads. */
#include "client/reading.h"
#include "cluster/cluster.h"

#define NO_CACHES "%s has no caches; %s have them"

static bool reads_anywhere(const struct protocol *p) {
    return p->reads && p->reads->anywhere;
}

static bool leases(const struct protocol *p) {
    return p->reads && p->reads->lease;
}

static qrt_status cluster_reads(const struct cluster *c, uint8_t operation, struct error *e) {
    const struct protocol *p = c->config.protocol;
    if (operation == CLIENT_FOLLOWER && !reads_anywhere(p))
        return cluster_lacks(c, reads_anywhere, "%s has no follower reads; %s has them", e);
    if (operation == CLIENT_CACHED && c->remote) return error_set(e, QRT_EUNSUPPORTED, CACHES_NOT_BY_HAND);
    if (operation == CLIENT_CACHED && !protocol_caches(p)) return cluster_lacks(c, protocol_caches, NO_CACHES, e);
    if (operation == CLIENT_CACHED && !c->config.options.cache_lease)
        return error_set(e, QRT_EUNSUPPORTED, "cached reads need a cluster with caches, such as cache_lease=\"500ms\"");
    if (operation != CLIENT_LEASED) return QRT_OK;
    if (!leases(p)) return cluster_lacks(c, leases, "%s has no leased reads; %s has them", e);
    if (p->reads->lease(c->config.protocol_options)) return QRT_OK;
    return error_set(e, QRT_EUNSUPPORTED, "leased reads need a cluster with a lease, such as lease=\"100ms\"");
}

qrt_status cluster_caches(const struct cluster *c, struct error *e) {
    const struct cluster_options *o = &c->config.options;
    if (!o->cache_lease) return QRT_OK;
    if (!protocol_caches(c->config.protocol)) return cluster_lacks(c, protocol_caches, NO_CACHES, e);
    if (cluster_refuses(c, FEATURE_CACHES, e)) return e->status;
    if (c->config.machine == &c->machine)
        return error_set(e, QRT_EUNSUPPORTED,
                         "cache_lease= does not work with a state machine of your own: the leader cannot tell which "
                         "reads a command changes; use kv, register or counter");
    return QRT_OK;
}

qrt_status cluster_reading(const struct cluster *c, const char *read, uint8_t *operation, struct error *e) {
    char why[ERROR_TEXT_MAX / 2];
    *operation = reading_find(read);
    if (*operation && cluster_refuses(c, FEATURE_READ_MODES, e)) return e->status;
    if (*operation) return cluster_reads(c, *operation, e);
    reading_refuse(read, why, sizeof why);
    return error_set(e, QRT_ENOTFOUND, "%s", why);
}

qrt_status cluster_reads_of(const struct cluster *c, const struct workload *w, struct error *e) {
    for (uint32_t i = 0; i < w->read_count; i++)
        if (cluster_reads(c, w->reads[i].operation, e)) return e->status;
    return QRT_OK;
}

void cluster_note_clocks(struct cluster *c, const struct plan *plan) {
    const struct protocol *p = c->config.protocol;
    bool timed = c->config.options.cache_lease || (leases(p) && p->reads->lease(c->config.protocol_options));
    if (c->drifted.assumes || !timed) return;
    struct broken_assumption b = assumption_broken(plan, p->model);
    int64_t now = cluster_now(c);
    if (b.verb != FAULT_SKEW) return;
    c->drifted = b;
    if (b.at < now) c->drifted.at = now;
}
