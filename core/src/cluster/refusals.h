/* What a cluster with shards, or a versioned store, does not offer. One table has all of it, with the reasons. */
#pragma once

#include "base/status.h"

enum feature {
    FEATURE_CAPTURE,
    FEATURE_REPAIR,
    FEATURE_CACHES,
    FEATURE_PROPOSALS,
    FEATURE_SCANS, /* and other commands without a key */
    FEATURE_TRANSFER,
    FEATURE_MEMBER_CHANGES, /* promotion and removal on request */
    FEATURE_CHECKPOINTS,    /* on request */
    FEATURE_NODE_DATA,      /* the log and the values of one node */
    FEATURE_NODE_STATE,
    FEATURE_COMMANDS, /* of a state machine */
    FEATURE_READ_MODES,
    FEATURE_COUNT,
};

struct cluster;
/* QRT_EUNSUPPORTED, with the reason, if the cluster does not offer the feature. */
qrt_status cluster_refuses(const struct cluster *c, enum feature feature, struct error *e);
