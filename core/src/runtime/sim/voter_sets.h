/* The exact guard of lost disks while members change. No node knows which voters are in
 * force during a change. So the simulator keeps every set of voters that the requested changes may have made since a
 * leader was last settled. The nodes that must catch up stay a minority of each set: the guard refuses a lost disk that
 * would end this. While a disk that it has allowed is not recovered, it refuses such a change too. */
#pragma once

#include "runtime/life.h"

#define VOTER_SETS_MAX 16

struct voter_sets {
    uint64_t all[VOTER_SETS_MAX]; /* bit i - 1: node i */
    uint64_t allowed;             /* the nodes whose disks the guard has let go */
    bool overflowed;              /* some sets are missing, so none can be called safe */
    uint8_t count;                /* 0: only the founders */
};

struct sim;
bool has_exact_guard(const struct sim *s);
bool voter_sets_let_forget(struct sim *s, uint16_t node);
/* Whether a leader may be asked for that change. If so, its results count from now on. */
bool voter_sets_let_change(struct sim *s, const struct wish *w);
