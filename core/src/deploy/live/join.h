/* How a node by hand joins: it asks its peers over the connections on which it will later send, and they answer over
 * the same connections (join_rules.h has the rules). Once it takes part, it reports its progress to them once a
 * second. */
#pragma once

#include "deploy/live/node.h"

struct join;

/* ---- the main thread ---- */

/* Opens the node's folder. The node's thread may then start; its host starts when the peers have answered. */
qrt_status join_new(struct live *l, struct error *e);
void join_free(struct deploy *h);
/* Call this often. An error means that the node cannot or must not take part. */
qrt_status join_tick(struct live *l, struct error *e);
/* Whether a peer rejects this start for good, so that the node must ask all peers again, with its host down. */
bool join_starts_again(const struct live *l);
/* That member has shown that this node's cluster was founded with that number (vouchers.h). */
void join_founded_before(struct live *l, uint64_t number, uint16_t member);
void join_hear(struct live *l, struct request *r); /* a question or answer from a node */
/* Records in the folder that the majority has contradicted its data. An empty `why` clears that.
 * why: for the operator. */
void join_contradicted(struct live *l, const char *why);
/* Another node has that place now. Forgets what is known of the previous node. */
void join_meet(struct live *l, uint16_t place, uint16_t node);
void join_tell(struct live *l); /* this node's state has changed: tell all peers */
/* Fills in the status of a node that does not take part yet, or that conflicts with a running peer. */
void join_show(const struct live *l, struct node_view *v);

/* ---- the node's thread ---- */

int64_t join_speak(struct actor *a); /* sends questions, receives answers; returns when to call it next */
void join_proved(struct live *l, uint16_t peer, const struct proof *p);
/* A protocol message has come from that peer. Returns whether to drop it, because the peer's history must be compared
 * first. */
bool join_holds_back(struct actor *a, uint16_t peer);
/* Whether this connection belongs to the node's latest start, as far as is known. */
bool join_trusts(struct deploy *h, uint16_t node, struct bytes route);
