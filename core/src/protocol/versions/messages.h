/* The messages of the versioned store. Every message begins with its sender's `gate` (collect.c). `request` numbers a
 * coordinator's request; 0: the message belongs to no request. */
#pragma once

/* clang-format off */
#define VERSIONS_MESSAGES(M) \
    /* A heartbeat. asks is 1 if the receiver must answer with a heartbeat. */ \
    M(100, versions_hello, VERSIONS_HELLO, "hello", F(uint64_t, gate) F(uint8_t, asks)) \
    /* A client's write, for a replica to coordinate; and the answer for the client. */ \
    M(101, versions_forward, VERSIONS_FORWARD, "forward", \
      F(uint64_t, gate) F(uint64_t, request) F(uint64_t, origin) B(data)) \
    M(102, versions_answer, VERSIONS_ANSWER, "answer", F(uint64_t, gate) F(uint64_t, request) F(uint32_t, status) B(data)) \
    /* The sender's copy of a key, to be joined with the receiver's. pass: the receiver's gate. The answer has the
     * hash of `set`. */ \
    M(103, versions_copy, VERSIONS_COPY, "copy", F(uint64_t, gate) F(uint64_t, pass) F(uint64_t, request) B(key) B(set)) \
    M(104, versions_stored, VERSIONS_STORED, "stored", F(uint64_t, gate) F(uint64_t, request) F(uint64_t, hash) B(key)) \
    M(105, versions_read, VERSIONS_READ, "read", F(uint64_t, gate) F(uint64_t, request) B(key)) \
    M(106, versions_found, VERSIONS_FOUND, "found", F(uint64_t, gate) F(uint64_t, request) B(set)) \
    /* Read repair: the receiver must send its copy to the stale node, `behind`. */ \
    M(107, versions_repair, VERSIONS_REPAIR, "repair", F(uint64_t, gate) F(uint16_t, behind) B(key)) \
    /* Anti-entropy: the hashes below a node of the hash tree; below a leaf, those of its keys. */ \
    M(108, versions_hashes, VERSIONS_HASHES, "hashes", F(uint64_t, gate) F(uint16_t, below) B(hashes)) \
    /* A wave of a collection (enum wave). tombstones: for each its key and its hash. agreed: bit i: the i-th may
     * go. */ \
    M(109, versions_collect, VERSIONS_COLLECT, "collect", \
      F(uint64_t, gate) F(uint64_t, round) F(uint8_t, wave) B(tombstones)) \
    M(110, versions_agree, VERSIONS_AGREE, "agree", \
      F(uint64_t, gate) F(uint64_t, round) F(uint64_t, agreed) F(uint64_t, mark) F(uint8_t, wave))
/* clang-format on */
