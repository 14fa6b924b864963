/* The internal invariants of a built-in protocol (protocol.invariants), which a simulation can check after its steps.
 * They assume honest peers, so they are not checked once a node has lied. */
#pragma once

#include "base/status.h"

struct sim;
struct sim_node;

struct broken_invariant {
    uint16_t node; /* 0: all have held */
    int64_t time;
    uint64_t event; /* the last one of the step that broke it */
    char text[ERROR_TEXT_MAX];
};

/* From now on, the simulation notes the first broken invariant, and goes on. This changes no run. */
void sim_watch_invariants(struct sim *s);
const struct broken_invariant *sim_broken_invariant(const struct sim *s);
/* After a step of the node. With QUORATE_TEST_INVARIANTS, a broken invariant aborts the process. */
void sim_check_invariants(struct sim *s, const struct sim_node *n);
