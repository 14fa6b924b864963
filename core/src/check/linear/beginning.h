/* Guesses the initial value of a register when it is not known: `--initial any`.
 *
 * It is enough to try a few values. A value that was seen before any write of it began must be the initial value.
 * Otherwise the initial value was never seen, or was seen by an operation that began before the first write returned:
 * all later operations come after that write. */
#pragma once

#include "check/linear/partition.h"

struct beginning {
    size_t tried;  /* values that were refuted */
    size_t number; /* of the operation that saw the value under trial; SIZE_MAX: never seen */
    bool nil;      /* that operation saw "nil or empty", and nil is under trial */
    bool chosen;
    bool last; /* no other value is left, so the violation under this one is reported */
};

/* Chooses the value to try next, unless one is chosen, and gives its number in the partition's model. May be
 * STATE_FULL. */
uint32_t beginning_state(struct partition *p, struct beginning *b);
