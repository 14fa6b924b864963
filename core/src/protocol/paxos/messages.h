/* The messages of single-decree Paxos (Lamport 2001, section 2.2), one instance for each decree. The names are those of
 * its phases: 1a, 1b, 2a, 2b. */
#pragma once

/* clang-format off */
#define PAXOS_MESSAGES(M) \
    M(20, paxos_prepare, PAXOS_PREPARE, "prepare", F(uint64_t, instance) F(uint64_t, ballot)) \
    /* accepted: the ballot in which the acceptor accepted the value, 0 none. */ \
    M(21, paxos_promise, PAXOS_PROMISE, "promise", \
      F(uint64_t, instance) F(uint64_t, ballot) F(uint64_t, accepted) B(value)) \
    M(22, paxos_accept, PAXOS_ACCEPT, "accept", F(uint64_t, instance) F(uint64_t, ballot) B(value)) \
    M(23, paxos_accepted, PAXOS_ACCEPTED, "accepted", F(uint64_t, instance) F(uint64_t, ballot)) \
    /* promised: the higher ballot that causes the refusal. */ \
    M(24, paxos_refuse, PAXOS_REFUSE, "refuse", F(uint64_t, instance) F(uint64_t, ballot) F(uint64_t, promised)) \
    /* What was chosen, and in which ballot. known: the sender knows all decisions up to here. more: 1 when the
     * next one follows at once. */ \
    M(25, paxos_learn, PAXOS_LEARN, "learn", \
      F(uint64_t, instance) F(uint64_t, ballot) F(uint64_t, known) F(uint8_t, more) B(value)) \
    /* Wants the decisions from `instance` on. */ \
    M(26, paxos_ask, PAXOS_ASK, "ask", F(uint64_t, instance))
/* clang-format on */
