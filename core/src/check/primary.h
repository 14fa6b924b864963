/* The figures of the property lost-window. */
#pragma once

#include "check/check.h"

struct primary_losses {
    unsigned long long entries, switch_overs;
};

/* The answered entries that asynchronous primaries have lost, in all groups. NULL is allowed. */
struct primary_losses primary_losses_of(const struct checkers *checkers);
/* Whether the entry is missing now that the primary of that epoch has answered at that index. Only for a cluster without
 * shards that has lost entries. mask: the bits of the epoch that the caller knows. */
bool primary_has_lost(const struct checkers *checkers, uint64_t index, uint64_t epoch, uint64_t mask);
