/* A user's protocol in a search. A proxy protocol with an untimed mode replaces it. The proxy's state is the number of
 * a state of input_logs.h. This file also judges the properties that no checker has: no-exception, and the user's
 * invariants over the states of all nodes. */
#pragma once

#include "explore/findings.h"
#include "explore/wanted.h"

/* Creates w->own from the caller's protocol, and sets w->protocol to the proxy. */
qrt_status own_read(struct wanted *w);
/* Once the bounds are read: whether the protocol can be searched within them. */
qrt_status own_fits(struct wanted *w);
void own_free(struct own *o); /* NULL is allowed */

/* Why the search must end without an answer; status QRT_OK: it need not. */
const struct error *own_refused(const struct own *o);
/* Whether the search must begin again with wanted.ordered, because the order of a dict matters. */
bool own_needs_order(const struct own *o);
/* After a search: shows the other orders of dicts to the invariants (invariants.h). This may set own_needs_order. */
void own_show_orders(struct own *o, bool (*goes_on)(void *context), void *context);
/* Whether handlers or invariants were tested on only some of the orders of dicts. */
bool own_sampled_orders(const struct own *o);
uint64_t own_memory(const struct own *o); /* bytes, roughly */
/* The binding's handle of the node at that place; 0: it is down, or Byzantine. */
uint64_t own_node(struct own *o, const struct place *p);
/* See search.violates. */
bool own_violates(struct own *o, const struct nodes *n, const uint32_t *places);
/* The `eventually` that are false in the state that own_violates has seen last, as a set of claims. */
uint64_t own_unmet(const struct own *o);
/* The same of another state, which lies beyond the bounds and so violates nothing. All, if a handler has failed. */
uint64_t own_peek(struct own *o, const struct nodes *n, const uint32_t *places);
void own_recurs(struct own *o); /* that state recurs for ever, which violates them */
struct claims_heard own_heard(const struct own *o);
/* Adds the properties that are judged here. cut: the claims that are false where a bound has cut a run off. */
void own_verdicts(const struct own *o, bool complete, uint64_t cut, struct verdicts *v);
/* Appends the states of the nodes that violate an invariant; false: all invariants hold. */
bool own_say(struct own *o, struct buffer *text);
