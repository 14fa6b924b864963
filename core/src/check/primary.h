/* The figures of the property lost-window. */
#pragma once

#include "check/check.h"

struct primary_losses {
    unsigned long long entries, switch_overs;
};

/* The answered entries that asynchronous primaries have lost, in all groups. NULL is allowed. */
struct primary_losses primary_losses_of(const struct checkers *checkers);
