/* Which sweeps the fixes without a switch may change (base/revision.h). No revision restores the earlier rows of such
 * a sweep, so a file that was saved before the fixes cannot be continued.
 *
 * A release that has such fixes adds one function to the table in sweep_fixes.c. Its position there is the *level* of
 * those fixes, and a file records the level of the build that began it. */
#pragma once

#include "cluster/cluster.h"

struct swept_point { /* the runs of one point of a sweep */
    const struct cluster *cluster;
    const struct plan *plan; /* one of its plans, which may be empty */
    bool drawn;              /* that plan is generated for each seed */
    bool busy;               /* it has a workload, or several plans */
};

unsigned sweep_fixes_level(void); /* of this build */
/* The highest level whose fixes may change these runs; 0: no fix does. */
unsigned sweep_fixes_reaching(const struct swept_point *p);
