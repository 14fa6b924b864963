/* Mistakes of a user's own state machine that leave no event in the trace.
 *
 * States are compared without the order of sets and the identity of objects. With cycles, long chains of references or
 * Lua's metatables, two similar objects that are swapped may go unnoticed. */
#pragma once

#include "cluster/cluster.h"

#define SAME_STATE "same-state"

/* Says the first error that a client's query has raised. False: no query has, or the machine is built in. */
bool own_query_raised(struct cluster *c, char *out, size_t size);
/* Compares the nodes that have applied the same index: their snapshots, and their answers to the clients' latest
 * queries. True: two differ, and `out` says how. *pairs: how many were compared. Only for a simulated cluster whose
 * nodes apply the same log. */
bool own_states_differ(struct cluster *c, uint64_t *pairs, char *out, size_t size);
