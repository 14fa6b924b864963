/* The first assumption of its protocol that a run has broken. For a protocol that needs bounded delays, the events show
 * it (bounds.h), in a live run and in a simulated one. For a custom protocol and for leases, the plans show it. */
#pragma once

#include "cluster/cluster.h"

/* Notes the first fault of a plan that breaks an assumption. */
void cluster_note_assumptions(struct cluster *c, const struct plan *plan);
/* In both, `assumes` is NULL if no assumption was broken so far. */
struct breach cluster_planned_breach(const struct cluster *c);
struct breach cluster_breach(struct cluster *c);
void breach_say(const struct cluster *c, const struct breach *b, char *out, size_t size);
/* The first message that a live cluster has lost without a fault, if the protocol assumes reliable links. */
struct breach cluster_own_loss(const struct cluster *c);
