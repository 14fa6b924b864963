/* What a new client is to do. A client without a job is manual: it sends what its user submits. */
#pragma once

#include "client/workload.h"

enum job_kind {
    JOB_LOAD = 1,   /* its share of a workload */
    JOB_MOVE = 2,   /* moves one slot to another shard */
    JOB_SWEEP = 3,  /* ends the transactions of clients that are gone; it is never done */
    JOB_RESUME = 4, /* ends the moves that an earlier cluster has left: of the slots `slot` + n * RESUMERS */
    JOB_MANUAL = 5, /* sends what its user submits; it has a place, or the times of a workload whose timeout is set */
};

struct via {        /* where a client is; 0: anywhere */
    uint16_t node;  /* each request goes there first, and again after silence; that node may name another */
    uint8_t region; /* of the network */
};

#define RESUMERS 8
#define SWEEPER_ROUND 10 /* times retry_ns: the mean time between two visits of the sweeper to a shard */

struct client_job { /* plain data */
    enum job_kind kind;
    struct via via;
    struct workload workload; /* JOB_LOAD */
    uint64_t operations;      /* JOB_LOAD: this client's share; 0: until it is stopped */
    uint32_t load;            /* JOB_LOAD: its number in the history */
    uint32_t clients;         /* JOB_LOAD: how many the load has at first */
    /* JOB_LOAD: until this time, the load begins only when each group has a settled leader, or a fault has begun. */
    int64_t begins_by;
    bool waits;           /* JOB_LOAD: this client is one of the waiters */
    uint16_t slot, shard; /* JOB_MOVE */
    int64_t retry_ns;     /* JOB_SWEEP: the time after which other clients resend */
};

/* Whether the client gets its requests from a dispatcher (runtime/dispatcher.h). */
static inline bool job_is_pooled(const struct client_job *job) {
    return job->kind == JOB_LOAD && job->workload.rate > 0 && !job->waits;
}

static inline bool job_is_manual(const struct client_job *job) { /* accepts NULL */
    return !job || job->kind == JOB_MANUAL;
}

/* Whether the client can ever be done, so that another client may take its id. Accepts NULL. */
static inline bool job_ends(const struct client_job *job) {
    return !job_is_manual(job) && job->kind != JOB_SWEEP && job->kind != JOB_RESUME;
}
