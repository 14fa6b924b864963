/* The gate for locks and later commands on standalone nodes. A leader raises the store's level with the first request
 * that needs it (node/expiry.c). This gate comes before that. It refuses the request until every member has said that it
 * knows that level. And in a cluster that was restored or rebuilt, it first proposes a new epoch of tokens. */
#pragma once

#include "deploy/live/node.h"

/* The main thread. */
void lock_gate_say(json_t *o);                                       /* adds to the message to peers */
void lock_gate_hear(struct live *l, uint16_t node, const json_t *o); /* NULL: the place has a new node */
void lock_gate_begin(struct live *l, uint64_t life);                 /* before the node starts */
/* Changes the answer to a peer's question so that the peer does not join if its release cannot read the store. */
void lock_gate_answer(const struct live *l, const json_t *question, json_t *answer);

/* The node's thread, before the host gets the message. False: it was refused. */
bool lock_gate_admits(struct live_node *n, const struct connection_to *c, const struct message *m);
/* The node's thread, between inputs. True: it has given the host an input. */
bool lock_gate_look(struct live_node *n);
