/* Gives each slot one owner again, after groups have lost the ends of their logs (deploy/live/rebuild_live.h).
 *
 * A move is written to the logs of two groups. If one of them forgets it, the slot has two owners, or no owner, or an
 * owner whose version is older than what other groups tell clients. The owner with the highest version then keeps the
 * slot. Without any owner, it goes to the last group that is known to have had it. */
#pragma once

#include "base/memory.h"
#include "node/shard/layout.h"

/* tables[g - 1] is the table of group g. Appends to commands[g - 1] the move commands that group g must execute, each
 * as u32 size and bytes. Returns how many slots needed commands. */
unsigned slots_reconcile(const struct shard_slot (*tables)[KEY_SLOTS], uint16_t groups, struct buffer *commands);
