/* Upgrades the user's machine to a new version. The machine's name is a fixed option, which changes at one log entry.
 * Nodes restart with the new version one by one, and keep executing commands on the old version's state. Once every
 * member runs the new version, the leader proposes the entry (ENTRY_MACHINE) at which each node migrates its state. */
#pragma once

#include "deploy/live/node.h"

/* The main thread. */
void upgrade_say(const struct live *l, json_t *o); /* adds this node's machine to the message to peers */
void upgrade_hear(struct live *l, uint16_t node, const json_t *o);
bool upgrade_done(const struct live *l); /* whether the state has this node's version */
void upgrade_tick(struct live *l);       /* once a second, while the node takes part */
