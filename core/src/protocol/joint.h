/* Quorum arithmetic for one majority configuration or for two at once (joint consensus, Ongaro's dissertation 4.3). A
 * joint decision needs a majority of each configuration. The empty configuration agrees with everything, so it is the
 * neutral half of a joint configuration. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "protocol/quorum.h"

#define JOINT_UNBOUNDED UINT64_MAX /* the commit index of the empty configuration */

/* The greatest index that a majority has acknowledged; a voter that has not answered counts as 0. */
static inline uint64_t joint_majority_commit(const uint64_t *acknowledged, size_t voters) {
    return voters ? quorum_reached(acknowledged, voters, quorum_majority(voters)) : JOINT_UNBOUNDED;
}
static inline uint64_t joint_commit(uint64_t one, uint64_t other) {
    return one < other ? one : other;
}
static inline enum quorum_result joint_vote(enum quorum_result one, enum quorum_result other) {
    if (one == QUORUM_LOST || other == QUORUM_LOST) return QUORUM_LOST;
    return one == QUORUM_WON && other == QUORUM_WON ? QUORUM_WON : QUORUM_PENDING;
}
