/* The messages of Multi-Paxos. The names of its two phases are those of Lamport 2001, section 2.2: 1a, 1b, 2a, 2b. */
#pragma once

/* clang-format off */
#define MULTI_SNAPSHOT_FIELDS \
    F(uint64_t, ballot) F(uint64_t, index) F(uint64_t, index_ballot) F(uint64_t, hash) F(uint64_t, total) \
    F(uint64_t, checksum) F(uint64_t, offset) B(data)

#define MULTI_PAXOS_MESSAGES(M) \
    /* Sent periodically to all members. ballot: the highest that the sender has promised. accepted: what it has
     * accepted in that ballot, durably. heard: from which members it has heard lately, bit = slot. state:
     * MULTI_SERVED, MULTI_LEADS. */ \
    M(70, multi_heartbeat, MULTI_HEARTBEAT, "ballot heartbeat", \
      F(uint64_t, ballot) F(uint64_t, commit) F(uint64_t, accepted) F(uint64_t, heard_low) F(uint64_t, heard_high) \
      F(uint8_t, state)) \
    /* 1a. pass: a nonce, drawn each time that all members are asked, and echoed by the answer. */ \
    M(71, multi_prepare, MULTI_PREPARE, "prepare", F(uint64_t, ballot) F(uint64_t, pass)) \
    /* 1b. accepted: the ballot in which the sender has accepted its log, which ends at last. life: changes when the
     * sender loses its disk. */ \
    M(72, multi_promise, MULTI_PROMISE, "promise", \
      F(uint64_t, ballot) F(uint64_t, pass) F(uint64_t, accepted) F(uint64_t, last) F(uint64_t, life)) \
    /* 2a. round: for reads, or a question (shared/flow.h); echoed by the answer. */ \
    M(73, multi_accept, MULTI_ACCEPT, "accept", \
      F(uint64_t, ballot) F(uint64_t, previous) F(uint64_t, previous_ballot) F(uint64_t, commit) F(uint64_t, round) \
      F(uint32_t, count) B(entries)) \
    /* 2b. counts: 0 from a member that has lost its disk. */ \
    M(74, multi_accepted, MULTI_ACCEPTED, "accepted", \
      F(uint64_t, ballot) F(uint64_t, last) F(uint64_t, round) F(uint8_t, counts)) \
    /* promised: the higher ballot that causes the refusal. served: the sender has a working leader. */ \
    M(75, multi_refuse, MULTI_REFUSE, "refuse", F(uint64_t, ballot) F(uint64_t, promised) F(uint8_t, served)) \
    /* Requests the entries after index `last`, of ballot last_ballot. If the receiver has a different entry there, it
     * sends the entries after `commit`. */ \
    M(76, multi_ask, MULTI_ASK, "ask", \
      F(uint64_t, ballot) F(uint64_t, last) F(uint64_t, last_ballot) F(uint64_t, commit)) \
    /* An acceptor's answer to a candidate in phase 1: a part of its log. */ \
    M(77, multi_log, MULTI_LOG, "log", \
      F(uint64_t, ballot) F(uint64_t, previous) F(uint64_t, previous_ballot) F(uint32_t, count) B(entries)) \
    /* A chunk of a snapshot up to index, sent if the requested entries are compacted away. hash: the prefix hash at
     * index. checksum: of the whole snapshot. */ \
    M(78, multi_snapshot, MULTI_SNAPSHOT, "snapshot", MULTI_SNAPSHOT_FIELDS) \
    /* Requests the chunk of a snapshot that begins at offset. */ \
    M(79, multi_fetch, MULTI_FETCH, "fetch", \
      F(uint64_t, ballot) F(uint64_t, index) F(uint64_t, checksum) F(uint64_t, offset)) \
    /* A member that has lost its disk asks how far it must catch up; the leader answers with the index of an entry
     * that it added after the question. */ \
    M(80, multi_recover, MULTI_RECOVER, "recover", F(uint64_t, ballot) F(uint64_t, nonce)) \
    M(81, multi_fresh, MULTI_FRESH, "fresh", F(uint64_t, ballot) F(uint64_t, nonce) F(uint64_t, index)) \
    /* From the outgoing leader of this ballot: the receiver must begin a ballot at once. */ \
    M(122, multi_hand_over, MULTI_HAND_OVER, "hand over", F(uint64_t, ballot)) \
    /* Like multi_snapshot, after a membership change: the bytes begin with the configuration (snapshot.c). */ \
    M(123, multi_snapshot_members, MULTI_SNAPSHOT_MEMBERS, "snapshot", MULTI_SNAPSHOT_FIELDS)
/* clang-format on */
