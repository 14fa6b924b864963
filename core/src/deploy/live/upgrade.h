/* Upgrades the user's machine to a new version. The machine's name is a fixed option, which changes at one log entry.
 * Nodes restart with the new code one by one, and keep executing commands on the old version's state. Once every member
 * runs the new code, the leader proposes the entry (ENTRY_MACHINE) at which each node migrates its state.
 *
 * Such an entry also says, once in each cluster, that all members have exact snapshots. Directories up to 0.11.0 may have
 * format 1. Restoring format 1 sorts dicts. So at that entry every node converts
 * its state to format 1 and back, which makes their orders equal, unless no member has ever taken a snapshot. */
#pragma once

#include "deploy/live/node.h"

/* The main thread. */
void upgrade_say(const struct live *l, json_t *o); /* adds this node's machine to the message to peers */
void upgrade_hear(struct live *l, uint16_t node, const json_t *o);
void upgrade_begin(struct live *l, const char *began); /* before the node starts; began: the log's first machine */
bool upgrade_done(const struct live *l);               /* whether the state has this node's version */
void upgrade_tick(struct live *l);                     /* once a second, while the node takes part */

/* The node's thread, after each burst. True: it has proposed the entry or a checkpoint, which the next burst writes. */
bool upgrade_look(struct live_node *n);
