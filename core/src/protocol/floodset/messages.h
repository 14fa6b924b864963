/* The messages of FloodSet (Lynch 1996, section 6.2). */
#pragma once

/* clang-format off */
#define FLOODSET_MESSAGES(M) \
    /* The least value that the sender knows. knows is 0 if it knows no value. */ \
    M(27, flood, FLOOD, "flood", F(uint64_t, instance) F(uint32_t, round) F(uint8_t, knows) B(value)) \
    /* A node that has come back asks (asks 1) which instance was the last to begin, and is told (begun). */ \
    M(28, flood_state, FLOOD_STATE, "flood state", F(uint64_t, begun) F(uint8_t, asks)) \
    /* With the option `instances`, such a node is also told the last decision. */ \
    M(125, flood_decision, FLOOD_DECISION, "flood decision", F(uint64_t, instance) B(value))
/* clang-format on */
