/* Raft's messages (Ongaro 2014, figure 3.1). Additions to the figure cite their sections. */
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
    /* On success, match is the last index known to agree. On a refusal of previous_index `refused`, match is where
     * the leader may try next, and conflict_term is the follower's term there (5.3). Bit 0 of counts is clear if the
     * sender is recovering from data loss: its answer advances replication, but counts towards no quorum. Bit 1 is
     * set if the sender's disk is full. */ \
    M(13, append_reply, APPEND_REPLY, "append reply", \
      F(uint64_t, term) F(uint64_t, match) F(uint64_t, conflict_term) F(uint64_t, round) F(uint64_t, refused) \
      F(uint8_t, success) F(uint8_t, counts)) \
    /* A chunk without data is a heartbeat, or by its round a question (shared/flow.h). */ \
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
    /* From the outgoing leader to all members: `to` must start an election at once (3.10). */ \
    M(18, hand_over, HAND_OVER, "hand over", F(uint64_t, term) F(uint16_t, to)) \
    /* ReadIndex for follower reads (6.4). A follower asks with index 0. The leader confirms that it still leads, and
     * answers under the same number with the index that the follower must apply before it serves its waiting
     * reads. */ \
    M(19, read_point, READ_POINT, "read index", F(uint64_t, term) F(uint64_t, number) F(uint64_t, index)) \
    /* A candidate has votes confirmed (late_votes.c). config and life are 0. With another life, a recovering member of
     * 0.11.0 asks for the best log; it gets no answer. Kind 84 belonged to that question, and stays reserved. */ \
    M(82, muster, MUSTER, "log survey", \
      F(uint64_t, nonce) F(uint64_t, term) F(uint64_t, last_index) F(uint64_t, last_term) F(uint64_t, config) \
      F(uint64_t, life) F(uint8_t, answer))
/* clang-format on */
