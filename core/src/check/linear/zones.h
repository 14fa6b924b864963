/* Judging one register by zones (Gibbons and Korach 1997, "Testing shared memories"), in the time of sorting instead of
 * a search.
 *
 * Each write begins an era of the register. Where a read can only have seen one of them, because its value was written
 * once or because all other writes of it were surely overwritten, it belongs to that era. In a legal order an era's
 * operations are consecutive. If a cas ends the era, the next era's operations follow, as a chain:
 *
 *   write 1, reads of 1, cas 1 -> 2, reads of 2                 time  ------------------------------------->
 *                                                               zone of a chain:  first return .. last invocation
 *
 * So there is a legal order exactly when no chain has an operation that returned before one that must precede it was
 * invoked, and no two chains must each precede the other. (A chain must precede another if one of its operations
 * returned before one of the other's was invoked.) With the chains sorted by zone, only neighbours need to be compared.
 *
 * A demand that could be met by several eras, or that zones cannot express, is left out. That can only hide a
 * violation, so then the search decides (`accesses.exact`). Open operations take part if a call has seen their
 * value. */
#pragma once

#include "check/linear/eras.h"

struct era; /* internal */
struct zone;

struct zones {
    struct partition *partition;
    struct accesses accesses;
    struct era *eras;  /* 0: the initial value's; else of call + 1 */
    uint32_t *readers; /* per reader: the next reader of the same era */
    struct zone *chains;
    size_t chain_count;
    size_t taken;      /* bytes charged to the budget */
    uint64_t *returns; /* of the closed calls, in order */
    size_t low, high;  /* an order exists up to each return below low, and up to no return from high on */
};

/* For a partition that was read and not yet prepared. False if zones do not apply to it, or the budget has no room. */
bool zones_init(struct zones *z, struct partition *p);
void zones_free(struct zones *z);
/* Does one step of a binary search. Returns PARTITION_MORE until it is known whether a legal order exists and, if not,
 * up to which return one exists. Then returns[high] is the first bad event; if the accesses are not exact, the first
 * bad event may be earlier. */
enum partition_answer zones_step(struct zones *z);
/* Leaves in the partition what a search would: the longest order and, for a violation, what could have been at the
 * return `bad` instead (UINT64_MAX: no violation). Needs exact accesses. False when the budget has no room. */
bool zones_show(struct zones *z, uint64_t bad);
