/* The data of the condition `replicated`: every replica that its leader reaches has applied what was committed.
 *
 * Under load some replica always lags. So the goal is fixed once, when the rest of the condition first holds.
 *
 * A versioned store has no leader and no log. It is replicated when all nodes run, and its checker sees equal copies. */
#pragma once

#include "runtime/condition.h"

struct cluster;

struct replicated_wait {
    struct cluster *cluster;        /* NULL: no wait has begun */
    int64_t until;                  /* tells the next slice of a wait from a new wait */
    uint64_t goals[SHARDS_MAX + 1]; /* by group; UINT64_MAX: not fixed yet */
    uint16_t laggard;               /* at the last look: a replica that lacked entries, or 0 */
    uint64_t lacks;                 /* how many; in a versioned store: the keys whose replicas differed */
};

/* Makes a condition `replicated` wait for the data too, with its state in `w`. Other conditions stay as they are. */
qrt_status replicated_extend(struct cluster *c, struct condition *condition, int64_t until, struct replicated_wait *w,
                             struct error *e);
