#include "cluster/refusals.h"

#include "cluster/cluster.h"
#include "cluster/versioned.h"

#define NO "a cluster with shards has no "

static const struct {
    const char *sharded;
    const char *versioned; /* follows the name of the protocol */
} REFUSALS[FEATURE_COUNT] = {
    [FEATURE_CAPTURE] = {"shards= does not work with capture: leave out one of them"},
    [FEATURE_REPAIR] = {"shards= does not work with repair: use replace_after=10s, for example"},
    [FEATURE_CACHES] = {"cache_lease= does not work with shards: a lease does not follow its key to another shard; "
                        "leave out one of them"},
    [FEATURE_PROPOSALS] = {NO "proposals, as they have no key that says which shard is meant: write through a client"},
    [FEATURE_SCANS] = {NO "scans, and no commands without a key: read and write key by key"},
    [FEATURE_TRANSFER] = {NO "transfer of leadership"},
    [FEATURE_MEMBER_CHANGES] =
        {NO "promotion or removal on request: with replace_after=, shards replace a node that you stop"},
    [FEATURE_CHECKPOINTS] = {NO "checkpoints on request: its nodes take them by themselves"},
    [FEATURE_NODE_DATA] = {NO "logs and values to show by node: read through a client"},
    [FEATURE_NODE_STATE] = {NO "state to show by node: status() has its shards"},
    [FEATURE_COMMANDS] = {.versioned = "runs no state machine: use get, put and delete"},
    [FEATURE_READ_MODES] = {.versioned =
                                VERSIONED_NOT_LINEARIZABLE "; leave out read=, and pass a context for monotonic reads"},
};

qrt_status cluster_refuses(const struct cluster *c, enum feature feature, struct error *e) {
    const char *sharded = REFUSALS[feature].sharded, *versioned = REFUSALS[feature].versioned;
    if (sharded && c->config.options.shards) return error_set(e, QRT_EUNSUPPORTED, "%s", sharded);
    if (versioned && c->config.protocol->versioned)
        return error_set(e, QRT_EUNSUPPORTED, "%s %s", c->config.protocol->name, versioned);
    return QRT_OK;
}
