/* Binds a user's plan to its cluster. Methods, plans, campaigns, sweeps, comparisons and replays all come this way.
 * Roles stay open, because they change during a run (fault/roles.h). */
#pragma once

#include "cluster/cluster.h"
#include "fault/outcome.h"

/* Makes a copy in which random failures cover all nodes, and each directive has `given` and `cannot` set. The caller
 * frees it, also after an error. */
qrt_status plan_bind(struct plan *bound, const struct plan *given, const struct runtime_config *c, struct error *e);
/* Binds a plan and adds it to a running cluster, unless the cluster refuses it. Its times count from now. */
qrt_status cluster_apply(struct cluster *c, const struct plan *given, struct error *e);
/* The same for a call such as crash() or deliver(): see runtime_class.fault_by_hand. */
qrt_status cluster_apply_call(struct cluster *c, const struct plan *given, struct error *e);
/* Sets a warning if the plan names a message that the built-in protocol lacks, or has a crash that may come later
 * than its author expects. */
void plan_warn_of_names(const struct plan *given, const struct protocol *p);
/* The same, and also if a fault is proved impossible, or if its "follower" may be no follower. */
void cluster_warn_of_plan(struct cluster *c, const struct plan *given);
#define SKEW_MISSED                                                                                                  \
    "n%u has already read its wall clock without the offset: nodes start before a 'skew' at time 0. Read the clock " \
    "after time 0, or give the skew a later time if the clock should jump"
/* Only the warning of a skew at time 0 that a node's on_start has missed. */
void cluster_warn_of_skews(struct cluster *c, const struct plan *given);
/* What else does not lead beside the followers, such as "a witness"; NULL: nothing. */
const char *cluster_false_follower(struct cluster *c);
/* Whether a node's status may show that role, other than "leader" and "follower". role may be NULL. */
bool protocol_may_show(const struct runtime_config *c, const char *role);
bool protocol_never_leads(const struct protocol *p);
/* Whether it is a server with the command `leader`. Its leader is known only at the moment of a fault. */
bool protocol_asks_for_leader(const struct protocol *p);
void say_proof(const struct protocol *p, enum fault_miss proof, struct buffer *out);
