/* What Raft says (Ongaro 2014, figure 3.1, with section numbers beside what it adds). */
#pragma once

/* clang-format off */
#define RAFT_MESSAGES(M) \
    /* pre: a pre-vote, 9.6. */ \
    M(10, vote_request, VOTE_REQUEST, "vote request", \
      F(uint64_t, term) F(uint64_t, last_index) F(uint64_t, last_term) F(uint8_t, pre)) \
    M(11, vote_reply, VOTE_REPLY, "vote reply", F(uint64_t, term) F(uint8_t, pre) F(uint8_t, granted)) \
    /* round: the leader's ReadIndex and check-quorum round, echoed by the answer (6.4). */ \
    M(12, append_request, APPEND_REQUEST, "append request", \
      F(uint64_t, term) F(uint64_t, previous_index) F(uint64_t, previous_term) F(uint64_t, commit) \
      F(uint64_t, round) F(uint32_t, count) B(entries)) \
    /* success: match is the last index known to agree; refusal of previous_index `refused`: match is where the
     * leader may try next, and conflict_term the term that stands there (5.3). counts is 0 from a member that is
     * recovering from the loss of its disk: its answer moves the flow on, but belongs to no quorum. Bit 1 of it:
     * the sender's disk is full. */ \
    M(13, append_reply, APPEND_REPLY, "append reply", \
      F(uint64_t, term) F(uint64_t, match) F(uint64_t, conflict_term) F(uint64_t, round) F(uint64_t, refused) \
      F(uint8_t, success) F(uint8_t, counts)) \
    M(14, snapshot_chunk, SNAPSHOT_CHUNK, "snapshot chunk", \
      F(uint64_t, term) F(uint64_t, index) F(uint64_t, index_term) F(uint64_t, total) F(uint64_t, offset) \
      F(uint64_t, checksum) F(uint64_t, round) B(data)) \
    M(15, snapshot_reply, SNAPSHOT_REPLY, "snapshot reply", \
      F(uint64_t, term) F(uint64_t, index) F(uint64_t, offset) F(uint64_t, round) F(uint8_t, done) \
      F(uint8_t, counts)) \
    /* A wiped member asks how far it must catch up before it may vote or count. A leader (leader 1) answers with
     * the index of an entry that it appended after the question; the others with their own last index. */ \
    M(16, recover_request, RECOVER_REQUEST, "recover request", F(uint64_t, nonce)) \
    M(17, recover_reply, RECOVER_REPLY, "recover reply", \
      F(uint64_t, nonce) F(uint64_t, term) F(uint64_t, last_index) F(uint64_t, commit) F(uint8_t, leader)) \
    /* To all, from whom led the term until now: `to` shall stand at once (3.10). */ \
    M(18, hand_over, HAND_OVER, "hand over", F(uint64_t, term) F(uint16_t, to)) \
    /* A follower asks, with index 0, how far it must have applied to answer the reads that wait for it; its leader says so
     * under the same number, once it knows that it still leads (6.4). */ \
    M(19, read_point, READ_POINT, "read point", F(uint64_t, term) F(uint64_t, number) F(uint64_t, index)) \
    /* A recovering member asks every voter where its log ends, and which entry holds its configuration (majority_recovery.c). life: 0 if the
     * sender's acknowledgements count; else a number that changes when it loses data again. */ \
    M(82, muster, MUSTER, "muster", \
      F(uint64_t, nonce) F(uint64_t, term) F(uint64_t, last_index) F(uint64_t, last_term) F(uint64_t, config) \
      F(uint64_t, life) F(uint8_t, answer))
/* clang-format on */
