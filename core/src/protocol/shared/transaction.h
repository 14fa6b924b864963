/* Transaction numbers, and the format of a transaction's proposal.
 *
 * A number names the node that took the transaction and that node's count of them:
 *
 *   63        48                       0
 *   | node    | sequence, from 1       |
 *
 * A proposal is either opaque bytes, in which every member takes part, or a list of parts:
 *
 *   8 bytes magic | u16 count | (u16 node, u8 vote, u32 size, work) * count, nodes ascending
 *
 * The vote of a part is fixed in it; that of opaque bytes is a function of the bytes and the voter, so that a second
 * copy of a question gets the same answer. */
#pragma once

#include "protocol/shared/members.h"

#define TRANSACTION_DATA_MAX (512u * 1024u)
#define TRANSACTION_SEQUENCE_MAX ((UINT64_C(1) << 48) - 1)

/* ---- numbers ---- */

static inline uint64_t transaction_number(uint16_t node, uint64_t sequence) {
    return (uint64_t)node << 48 | sequence;
}
static inline uint16_t transaction_node(uint64_t number) {
    return (uint16_t)(number >> 48);
}
static inline uint64_t transaction_sequence(uint64_t number) {
    return number & TRANSACTION_SEQUENCE_MAX;
}

/* ---- proposals ---- */

struct transaction_part {
    uint16_t node;
    uint8_t vote; /* qrt_vote */
    struct bytes work;
};

/* Whether these bytes are a list of parts. Any other proposal is opaque. */
bool transaction_is_listed(struct bytes data);
/* Appends a list. Returns false if the nodes do not ascend, a vote is invalid, there are no parts or too many, or the
 * list is too large. */
bool transaction_encode(const struct transaction_part *parts, size_t count, struct buffer *out);

/* Whether that node votes no on opaque bytes with that hash, if each member refuses this share of them. */
bool transaction_is_refused(uint64_t digest, uint16_t node, double share);

/* See protocol_untimed.refused_by: a list with the same work for every member. */
void transaction_refused_by(const struct protocol_config *config, struct bytes work, uint32_t refusers,
                            struct buffer *out);

/* The parts of a list, with their work in data. Returns how many; 0: it is malformed. */
size_t transaction_parts(struct bytes data, struct transaction_part parts[MEMBERS_MAX]);

struct transaction {                         /* a proposal, read by one of its members */
    struct member_set participants, writers; /* writers: those whose part is not read-only */
    uint64_t digest;
    uint8_t vote; /* the reader's own; 0: it takes no part */
};

/* slot: the reader's. refuse: of opaque bytes, the share that a member refuses. False: a malformed list, or one that
 * names a node that is not a member. */
bool transaction_read(struct bytes data, const struct members *members, uint16_t slot, double refuse,
                      struct transaction *out);

/* ---- pictures ---- */

extern const struct word transaction_words[]; /* votes, decisions, states */
