/* What the numbers of a run hide. A sweep names the worst run of each kind below its table. */
#pragma once

#include "cluster/figures/measure.h"

enum {
    CAVEAT_RAISED,
    CAVEAT_FAILURES,
    CAVEAT_BACKLOG,
    CAVEAT_CUT_SHORT,
    CAVEAT_ABSENT,
    CAVEAT_UNDECIDED,
    CAVEAT_IMPURE,
    CAVEATS
};

struct caveat {
    double weight; /* larger is worse; 0: there is nothing to say */
    uint64_t row;  /* the sweep sets it */
    char text[256];
};

/* The caveats of a finished run, for a table with these columns. served: what measure_columns has returned. */
void caveats_find(struct cluster *c, double served, const struct column *columns, size_t count,
                  struct caveat found[CAVEATS]);
/* Of equally bad runs it keeps the first, so the order in which they end does not matter. */
void caveat_keep_worst(struct caveat *worst, const struct caveat *found, uint64_t row);
