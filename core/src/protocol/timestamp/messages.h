/* The messages of the timestamp election. */
#pragma once

/* clang-format off */
#define TIMESTAMP_MESSAGES(M) \
    /* timestamp: of a reply, ns of the sender's wall clock at its start; leader: of a result. */ \
    M(36, timestamp_election, TIMESTAMP_ELECTION, "timestamp election", \
      F(uint64_t, epoch) F(uint64_t, timestamp) F(uint16_t, leader) F(uint8_t, stage))
/* clang-format on */
