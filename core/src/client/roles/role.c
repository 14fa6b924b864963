#include "client/roles/role.h"

const struct role role_manual = {0};

const struct role *role_for(const struct client_job *job, bool versioned) {
    if (job_is_manual(job)) return versioned ? &role_versioned_manual : &role_manual;
    if (job->kind == JOB_MOVE) return &role_mover;
#ifdef QRT_HAVE_LIVE /* only a live cluster opens the data of an earlier one */
    if (job->kind == JOB_RESUME) return &role_resumer;
#endif
    if (job->kind == JOB_SWEEP) return &role_sweeper;
    if (workload_is_own(&job->workload)) return &role_own_load;
    if (job->workload.transactions == WORKLOAD_PREFIXES) return &role_prefixes;
    if (job->waits) return &role_waiter;
    if (job->workload.ttl_ns) return &role_locker;
    if (job->workload.transactions) return &role_txn_workload;
    return versioned ? &role_versioned_load : &role_load;
}
