/* Messages that several protocols share: the votes and decisions of atomic commit. transaction: its number
 * (protocol/shared/transaction.h). */
#pragma once

/* clang-format off */
#define SHARED_MESSAGES(M) \
    /* data: what was proposed. settled: the sender's transactions with a sequence below it are over, and may be
     * forgotten. */ \
    M(41, commit_prepare, COMMIT_PREPARE, "prepare", F(uint64_t, transaction) F(uint64_t, settled) B(data)) \
    /* vote: qrt_vote. */ \
    M(42, commit_vote, COMMIT_VOTE, "vote", F(uint64_t, transaction) F(uint8_t, vote)) \
    /* outcome: 1 commit, 2 abort. */ \
    M(43, commit_decision, COMMIT_DECISION, "decision", F(uint64_t, transaction) F(uint8_t, outcome))
/* clang-format on */
