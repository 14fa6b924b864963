/* Handles a command that the user's machine cannot execute (node/audit/skip.h). Each node reports the command at which its
 * machine is halted. The leader proposes to skip it once more than half of all members are halted there. 
 *
 * Invariant: a command that a client may have been told about is not skipped, unless the operator names it in
 * QUORATE_SKIP. So each node that was in a position to answer must be halted there too, and be sure that it never
 * answered. Answers are not stored: a node reports as answered whatever it may have answered before its start.
 *
 * A halted node ends with the error if the command cannot be skipped, or if half of the members have executed it.
 *
 * Witnesses execute nothing, and do not count. With them, a primary may serve with a minority of the other members. So
 * it also skips a command of its own epoch at which all nodes in sync are halted. */
#pragma once

#include "deploy/live/node.h"

/* The main thread. */
void skips_say(const struct live *l, json_t *o);
void skips_hear(struct live *l, uint16_t node, const json_t *o);
void skips_tick(struct live *l); /* often, while the node takes part */
void skips_show(const struct live *l, struct node_view *v);

/* The node's thread. */
void skips_begin(struct live_node *n);
void skips_look(struct live_node *n);
