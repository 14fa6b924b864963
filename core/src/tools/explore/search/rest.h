/* The properties that are about the end of a run (check/check.h: debts), in the search for safety.
 *
 * A state is at rest if a run may end there although it is fair: no timer is set, no write is under way, and no message
 * has to arrive. A message need not arrive if links may lose it, or if its sender or its receiver is down. Clients need
 * not propose, and nodes need not restart.
 *
 * No link loses a node's message to itself. But unless nodes_tracked, a state may keep one that has arrived or is lost. So
 * such a message keeps the state from rest while it would have an effect, and the search of fair runs judges what is left.
 *
 * Such a property is unknown if a bound cuts off a run that still owes it, or if replicas agree and differ in turn
 * for ever. */
#pragma once

#include "tools/explore/search/search.h"

/* Whether the state is at rest, and the nodes owe something in it. Counts the states at rest. On the calling thread. */
bool rest_violates(struct system *s, const uint32_t *state, size_t count);
/* After a search: whether a run may owe something and never reach a state at rest. Then fair runs must be judged
 * (progress.h). */
bool rest_leaves_debts(const struct search *s);
/* After a search: whether a user's timers wait for messages that may never stop. In a run they would fire anyway. */
bool rest_holds_timers(const struct system *s);
