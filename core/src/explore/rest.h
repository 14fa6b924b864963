/* The properties that are about the end of a run (check/check.h: debts), in a search.
 *
 * A state is at rest if a run may end there although it is fair: no timer is set, and no message has to arrive that
 * would change anything. A message need not arrive if links may lose it, or if its sender or its receiver is down.
 * Clients need not propose, and nodes need not restart. */
#pragma once

#include "explore/system.h"

/* Whether the state is at rest, and the nodes owe something in it. Counts the states at rest. On the calling thread. */
bool rest_violates(struct system *s, const uint32_t *state, size_t count);
