/* How a node by hand comes to take part: it asks the others, over the connections by which it will send, and they answer by the same
 * (join_rules.h has the rules). Once it takes part it goes on telling them how far it is, once a second. */
#pragma once

#include "deploy/live/node.h"

struct join;

/* ---- the main thread ---- */

/* Opens the node's folder. The node's thread may start; its host does when the others have answered. */
qrt_status join_new(struct live *l, struct error *e);
void join_free(struct deploy *h);
/* To be called often. An error: the node can or must not take part. */
qrt_status join_tick(struct live *l, struct error *e);
void join_hear(struct live *l, struct request *r); /* of a node */
/* The majority has contradicted what is in its folder, which it remembers: from there it takes part no more. why: for people. */
void join_contradicted(struct live *l, const char *why);
/* It has taken part since it knows of such things, as far as this node has heard: so it is no 0.1.0. */
bool join_met(const struct live *l, uint16_t node);
/* Another has that place now: nothing of who was there before speaks for him. */
void join_meet(struct live *l, uint16_t place, uint16_t node);
void join_tell(struct live *l);                 /* what it says of itself has changed: all are told */
const char *join_machine(const struct live *l); /* with which the log began; NULL: it is not known */
/* What people see of a node that does not take part yet. */
void join_show(const struct live *l, struct node_view *v);

/* ---- the node's thread ---- */

int64_t join_speak(struct actor *a); /* asks and tells, and takes answers; when it wants to again */
void join_proved(struct live *l, uint16_t peer, const struct proof *p);
/* Whether what comes by this connection is of the node's latest start, as far as is known. */
bool join_trusts(struct deploy *h, uint16_t node, struct bytes route);
