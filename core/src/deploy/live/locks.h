/* Locks on nodes by hand. A leader opens the lock table with the first request that needs it (node/expiry.c). This gate
 * comes before that. It refuses the request until every member has said that it knows locks. And in a cluster that was
 * restored or rebuilt, it first proposes a new epoch of tokens. */
#pragma once

#include "deploy/live/node.h"

/* The main thread. */
void lock_gate_say(json_t *o);                                       /* adds to the message to peers */
void lock_gate_hear(struct live *l, uint16_t node, const json_t *o); /* NULL: the place has a new node */
void lock_gate_begin(struct live *l, uint64_t life);                 /* before the node starts */

/* The node's thread, before the host gets the message. False: it was refused. */
bool lock_gate_admits(struct live_node *n, const struct connection_to *c, const struct message *m);
