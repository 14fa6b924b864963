/* Handles a command that the user's machine cannot execute (node/skip.h). Each node reports the command at which its
 * machine is halted. The leader proposes to skip it once more than half of all members are halted there. The exception
 * is when another node has executed the command and answered its client: then this node's code is at fault, and the
 * node ends with the error. It also ends if half of the members have executed the command.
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
