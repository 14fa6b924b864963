/* The internal invariants of a built-in protocol (protocol.invariants), which a simulation can check after its steps.
 * They assume honest peers, so they are not checked once a node has lied. */
#pragma once

#include "runtime/runtime.h"

struct sim;
struct sim_node;

const struct broken_invariant *sim_invariants(void *sim); /* see runtime_class.invariants */
/* After a step of the node. With QUORATE_TEST_INVARIANTS, a broken invariant aborts the process. */
void sim_check_invariants(struct sim *s, const struct sim_node *n);
