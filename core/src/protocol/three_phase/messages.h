/* The messages of three-phase commit, in addition to those in protocol/shared/messages.h. recovering: the sender has
 * crashed since it voted. */
#pragma once

/* clang-format off */
#define THREE_PHASE_MESSAGES(M) \
    M(46, commit_precommit, COMMIT_PRECOMMIT, "precommit", F(uint64_t, transaction)) \
    M(47, commit_precommit_ack, COMMIT_PRECOMMIT_ACK, "precommit ack", F(uint64_t, transaction)) \
    M(48, commit_state_request, COMMIT_STATE_REQUEST, "state request", \
      F(uint64_t, transaction) F(uint8_t, recovering)) \
    /* state: enum three_phase_own. */ \
    M(49, commit_state_reply, COMMIT_STATE_REPLY, "state reply", \
      F(uint64_t, transaction) F(uint8_t, state) F(uint8_t, recovering))
/* clang-format on */
