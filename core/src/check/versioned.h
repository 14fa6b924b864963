/* Statistics of the checker of a versioned store, as of now. */
#pragma once

#include "check/check.h"

#define CONVERGENCE "convergence"
#define CONVERGENCE_SAYS "all replicas of a key have the same versions, and no hint is left"
#define CONVERGENCE_UNIT "key(s)"

struct versioned_counts {
    uint64_t keys; /* of which a replica has had a copy */
    uint64_t acknowledged;
    uint64_t discarded;         /* of these: merge=last preferred a concurrent write */
    uint64_t lost;              /* of these: with all disks that held them */
    uint64_t differing;         /* keys whose replicas differ, or that have hints */
    uint64_t hints, tombstones; /* copies, over all nodes */
};

/* False when the checker of a versioned store is not active. */
bool versioned_counts_of(const struct checkers *c, struct versioned_counts *counts);
