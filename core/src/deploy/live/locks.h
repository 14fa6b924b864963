/* The gate for locks on standalone nodes. In a cluster that was restored or rebuilt, a leader proposes a new epoch of
 * tokens before the first request that takes a lock, or would see an old one. */
#pragma once

#include "deploy/live/node.h"

/* The main thread. */
void lock_gate_begin(struct live *l, uint64_t life); /* before the node starts */

/* The node's thread, before the host gets the message. False: it was refused. */
bool lock_gate_admits(struct live_node *n, const struct connection_to *c, const struct message *m);
/* The node's thread, between inputs. True: it has given the host an input. */
bool lock_gate_look(struct live_node *n);
