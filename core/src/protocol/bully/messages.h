/* The messages of the bully election. */
#pragma once

/* clang-format off */
#define BULLY_MESSAGES(M) \
    /* epoch: the highest that the sender has heard of, or that of the leader announced. */ \
    M(37, bully, BULLY, "bully", F(uint64_t, epoch) F(uint8_t, stage))
/* clang-format on */
