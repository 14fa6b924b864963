/* Linearizability of several keys together, where checking each key alone is not enough.
 *
 * In a file of whole operations, equal times overlap. But a client's operation still follows its previous one
 * (HISTORY_AFTER). Such a *tie* between two keys is no order of intervals, so the orders of the single keys may not fit
 * together. They always do unless the ties of one instant lead from key to key in a cycle. */
#pragma once

#include "check/linear/linear.h"

/* Searches the keys of such cycles together. Ok also if there are no such keys. Unknown: the search has reached its
 * limit of work. *unfit: if it is violated, the operation at which the longest order ends; else SIZE_MAX. */
enum verdict ties_check(const struct history *h, const struct linear_options *options, size_t *unfit);
