/* Transactions of clients: where they can run, and whether they have ended. */
#include "cluster/cluster.h"

#include <inttypes.h>
#include <stdlib.h>

#include "node/holdings.h"

qrt_status cluster_transacts(struct cluster *c, struct error *e) {
    (void)!cluster_commands(c, COMMAND_GET, &(struct error){0}); /* a connection learns its machine here */
    return cluster_refuses(c, FEATURE_TRANSACTIONS, e) ? e->status : QRT_OK;
}

void cluster_start_sweeper(struct cluster *c, int64_t retry_ns) {
    if (c->swept || c->config.shards.count <= 1) return;                /* within one shard nothing stays open */
    if (c->class->inherited && c->class->inherited(c->runtime)) return; /* its runtime has started one */
    c->swept = c->class->client(c->runtime, &(struct client_job){.kind = JOB_SWEEP, .retry_ns = retry_ns}) != 0;
}

bool cluster_transacted(const struct cluster *c, const struct history *h) {
    for (size_t i = 0; i < h->count && c->config.shards.count; i++)
        if (h->operations[i].function == HISTORY_TRANSACTION) return true;
    return false;
}

bool cluster_unfinished(struct cluster *c, char *out, size_t size) {
    for (uint16_t g = 1; g <= c->config.shards.count; g++) {
        struct shard_held *held = cluster_shard_held(c, g);
        bool open = held && (held->locked || held->begun);
        if (open)
            text_format(out, size, "shard %u still has locked keys (%" PRIu64 ") or open transactions (%" PRIu64 ")", g,
                        held->locked, held->begun);
        free(held);
        if (open) return true;
    }
    return false;
}
