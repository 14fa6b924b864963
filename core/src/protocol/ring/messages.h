/* The messages of the ring election. */
#pragma once

/* clang-format off */
#define RING_MESSAGES(M) \
    /* number: what the neighbour confirms. epoch: the highest that the sender has heard of, or that of the leader
     * announced. hops: how many nodes the id has passed, including this sender. */ \
    M(38, ring, RING, "ring", \
      F(uint64_t, number) F(uint64_t, epoch) F(uint16_t, candidate) F(uint16_t, hops) F(uint8_t, stage)) \
    M(39, ring_confirmed, RING_CONFIRMED, "ring confirmed", F(uint64_t, number))
/* clang-format on */
