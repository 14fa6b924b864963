/* Helpers for inspecting a protocol's state and for checking its invariants. */
#pragma once

#include "protocol/protocol.h"

void view_number(inspect_fn *field, void *context, const char *name, uint64_t value);
/* Reports a field about another member, such as "n2.match". */
void view_peer(inspect_fn *field, void *context, uint16_t peer, const char *name, uint64_t value);

/* Inside a function of struct protocol's invariants: returns false, naming the fact, where it does not hold. */
#define VIEW_HOLDS(error, protocol, node, fact)                                                   \
    do {                                                                                          \
        if (!(fact)) {                                                                            \
            error_set(error, QRT_EINTERNAL, protocol ", node %u: %s does not hold", node, #fact); \
            return false;                                                                         \
        }                                                                                         \
    } while (0)
