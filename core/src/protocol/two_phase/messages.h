/* The messages of two-phase commit, in addition to those in protocol/shared/messages.h. */
#pragma once

/* clang-format off */
#define TWO_PHASE_MESSAGES(M) \
    /* A participant's readiness, which begins the transaction (Gray and Lamport 2006, section 2). */ \
    M(40, commit_begin, COMMIT_BEGIN, "begin", F(uint64_t, transaction) B(data)) \
    M(44, commit_ack, COMMIT_ACK, "ack", F(uint64_t, transaction)) \
    M(45, commit_inquiry, COMMIT_INQUIRY, "inquiry", F(uint64_t, transaction))
/* clang-format on */
