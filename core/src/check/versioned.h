/* Statistics of the checker of a versioned store, as of now.
 *
 * A value that returns after its deletion, as a late duplicate or through lost disks, is reported and violates nothing.
 * A duplicate that no quorum acknowledged, and that has since disappeared, is not reported. */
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
    uint64_t oversized;         /* keys whose siblings have at some time been too large to merge */
    uint64_t hints, tombstones; /* copies, over all nodes */
};

struct versioned_write { /* a write that a node stores now, named as in events */
    uint64_t key, id, request;
};

/* Counts the requests whose value outlived an acknowledged deletion in a way that the store allows: the request was
 * written twice and the deletion knew only one write, or the deletion was lost with its disks. Events name the request
 * of acknowledged writes only; `stored` names the requests of others. */
uint64_t versioned_returned(const struct checkers *c, const struct versioned_write *stored, size_t count);

/* The keys whose replicas differ now, or that have hints. False when the checker is not active. */
bool versioned_differing(const struct checkers *c, uint64_t *keys);
/* Whether the node has listed all its copies since its last start. Until then, versioned_differing may miss keys. */
bool versioned_knows(const struct checkers *c, uint16_t node);

/* False when the checker of a versioned store is not active. */
bool versioned_counts_of(const struct checkers *c, struct versioned_counts *counts);
