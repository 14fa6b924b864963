/* Which write each operation on a register must have seen. Every write begins an era of the register; the first one, 0,
 * is that of its initial value. A call that demands a value found it in an era that has this value, began before the
 * call returned, and was not surely over. An era is surely over if another write was invoked after the era's write
 * returned, and returned before the call was invoked. */
#pragma once

#include "check/linear/partition.h"

#define ERA_NONE UINT32_MAX

struct access {
    /* The era that the call found: 1 + the number of the call that began it. ERA_NONE: any era will do, or several are
     * possible. */
    uint32_t demands;
    bool writes;
    bool impossible; /* there is no era in which the call can have found what it demands */
};

struct accesses {
    struct access *items; /* of each call */
    bool exact;           /* the items express every demand of the calls */
    uint64_t impossible;  /* the first return of an impossible call, or UINT64_MAX */
};

/* For a partition that was read and not yet prepared; the caller frees the items. False when the budget has no room. */
bool accesses_find(struct accesses *d, const struct partition *p);
