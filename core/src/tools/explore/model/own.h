/* A user's protocol in a search. A proxy (proxy.h) replaces it. This file says what cannot be searched, and judges the
 * properties that no checker has: no-exception, and the user's claims (invariants.h). */
#pragma once

#include "tools/explore/report/findings.h"
#include "tools/explore/wanted.h"

/* Creates w->own from the caller's protocol, and sets w->protocol to the proxy. */
qrt_status own_read(struct wanted *w);
/* Once the bounds are read: whether the protocol can be searched within them. */
qrt_status own_fits(struct wanted *w);
void own_attach(struct own *o, const struct nodes *n); /* before their first step */
void own_free(struct own *o);                          /* NULL is allowed */

/* Why the search must end without an answer; status QRT_OK: it need not. */
const struct error *own_refused(const struct own *o);
/* Whether the reason is that a step had different results. */
bool own_is_erratic(const struct own *o);
/* Whether the search must begin again with wanted.ordered, because the order of a dict matters. */
bool own_needs_order(const struct own *o);
/* Whether it must begin again with wanted.replays. suspect: it has a result that copies of nodes may have caused. */
bool own_needs_replays(const struct own *o, bool suspect);
/* After a search: shows the other orders of dicts to the user's functions (invariants.h). This may set own_needs_order. */
void own_show_orders(struct own *o, bool (*goes_on)(void *context), void *context);
/* Whether handlers or these functions were tested on only some of the orders of dicts. */
bool own_sampled_orders(const struct own *o);
/* Whether a state has a collection whose order differs between processes (qrt_reply_unordered). */
bool own_has_unordered(const struct own *o);
/* Whether a draw had too many outcomes to try them all, and each such draw has set a delay. */
bool own_sampled_draws(const struct own *o);
bool own_missed_outcomes(const struct own *o); /* see input_logs.undrawn */
/* After a search: it is refused if the user's functions have changed a node. A binding may look for that only at times. */
void own_check_nodes(struct own *o);
uint64_t own_memory(const struct own *o); /* bytes, roughly */
/* The binding's handle of the node at that place; 0: it is down, or Byzantine. */
uint64_t own_node(struct own *o, const struct place *p);
/* The node whose handler has failed; 0: none has. */
uint16_t own_raised(const struct own *o, const struct nodes *n, const uint32_t *places);
/* See search.violates, search.admits and search.step_violates. */
bool own_violates(struct own *o, const struct nodes *n, const uint32_t *places);
bool own_admits(struct own *o, const struct nodes *n, const uint32_t *places);
bool own_step_violates(struct own *o, const struct nodes *n, const uint32_t *before, const uint32_t *after);
/* The functions of `eventually` and `leads_to` that are false in a state, as a set of claims. It violates nothing. */
uint64_t own_peek(struct own *o, const struct nodes *n, const uint32_t *places);
/* That state recurs for ever, which violates those of these claims that are false in it. */
void own_recurs(struct own *o, const struct nodes *n, const uint32_t *places, uint64_t claims);
struct claims_heard own_heard(const struct own *o);
/* Adds the properties that are judged here. cut: the claims that are open where a bound has cut a run off. */
void own_verdicts(const struct own *o, bool complete, uint64_t cut, struct verdicts *v);
/* Appends the states of the nodes that violate an invariant; false: all invariants hold. */
bool own_say(struct own *o, struct buffer *text);
