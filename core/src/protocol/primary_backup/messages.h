/* The messages of primary-backup. */
#pragma once

/* clang-format off */
#define PRIMARY_BACKUP_MESSAGES(M) \
    /* round: for reads, echoed by the answer. */ \
    M(30, replicate_request, REPLICATE_REQUEST, "replicate request", \
      F(uint64_t, epoch) F(uint64_t, previous_index) F(uint64_t, previous_epoch) F(uint64_t, commit) \
      F(uint64_t, round) F(uint32_t, count) B(entries)) \
    /* On success, match is the last index known to agree. On a refusal of previous_index `refused`, match is where
     * the primary may try next, and hint_epoch is the backup's epoch there. If the request's epoch is refused,
     * `refused` is 0. */ \
    M(31, replicate_reply, REPLICATE_REPLY, "replicate reply", \
      F(uint64_t, epoch) F(uint64_t, match) F(uint64_t, hint_epoch) F(uint64_t, round) F(uint64_t, refused) \
      F(uint8_t, success)) \
    /* pre: only asks whether the monitor would promise the epoch (a pre-vote). */ \
    M(32, epoch_request, EPOCH_REQUEST, "epoch request", \
      F(uint64_t, epoch) F(uint64_t, last_index) F(uint64_t, last_epoch) F(uint8_t, pre)) \
    /* A monitor promises an epoch, and tells the latest view that it has accepted: bit s of low and high is member
     * s. */ \
    M(33, epoch_reply, EPOCH_REPLY, "epoch reply", \
      F(uint64_t, epoch) F(uint64_t, view_epoch) F(uint64_t, view_version) F(uint64_t, in_sync_low) \
      F(uint64_t, in_sync_high) F(uint8_t, pre) F(uint8_t, granted)) \
    M(34, view_request, VIEW_REQUEST, "view request", \
      F(uint64_t, epoch) F(uint64_t, version) F(uint64_t, in_sync_low) F(uint64_t, in_sync_high)) \
    /* version 0: the monitor has promised a later epoch. */ \
    M(35, view_reply, VIEW_REPLY, "view reply", F(uint64_t, epoch) F(uint64_t, version)) \
    /* A witness that has lost its disk asks each node with data for its epoch and its view (witness.c). */ \
    M(54, witness_request, WITNESS_REQUEST, "witness request", F(uint64_t, nonce)) \
    M(55, witness_reply, WITNESS_REPLY, "witness reply", \
      F(uint64_t, nonce) F(uint64_t, epoch) F(uint64_t, view_epoch) F(uint64_t, view_version) \
      F(uint64_t, in_sync_low) F(uint64_t, in_sync_high))
/* clang-format on */
