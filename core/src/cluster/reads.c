/* Kinds of reads by name. */
#include "client/reading.h"
#include "cluster/cluster.h"

static qrt_status cluster_reads(const struct cluster *c, uint8_t operation, struct error *e) {
    if (operation == CLIENT_FOLLOWER) return cluster_refuses(c, FEATURE_FOLLOWER_READS, e);
    if (operation == CLIENT_CACHED) return cluster_refuses(c, FEATURE_CACHED_READS, e);
    return operation == CLIENT_LEASED ? cluster_refuses(c, FEATURE_LEASED_READS, e) : QRT_OK;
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
