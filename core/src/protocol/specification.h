/* What a user says must hold in a protocol of their own. A claim is a function of the honest nodes that run. Runs judge
 * claims in cluster/specified.c, and searches in explore/invariants.c. A set of claims has bit i for claim i. */
#pragma once

#include "base/memory.h"

#define CLAIMS_MAX 64
#define CLAIM_NAME_MAX 64 /* bytes, with the NUL */
#define SETTLE_DEFAULT_NS INT64_C(5000000000)
#define SETTLE_MAX_NS (86400 * INT64_C(1000000000))
#define DEADLOCK "no-deadlock" /* the name of that property */

enum claim_kind { CLAIM_INVARIANT, CLAIM_EVENTUALLY, CLAIM_SOMETIMES, CLAIM_KINDS };
/* FAILED: the function itself is wrong, for example it changes a node. That violates a claim of any kind. */
enum claim_answer { CLAIM_TRUE, CLAIM_FALSE, CLAIM_FAILED };

struct specification {
    struct claim {
        char name[CLAIM_NAME_MAX];
        uint8_t kind;
    } claims[CLAIMS_MAX];
    size_t count;
    uint64_t of[CLAIM_KINDS]; /* the claims of each kind */
    int64_t settle;           /* ns */
    bool deadlock;            /* a search looks for one */
    void *context;
    /* nodes: the binding's numbers, by id - 1; 0: down or Byzantine. Appends the reason, unless the claim is true. */
    enum claim_answer (*judge)(void *context, uint32_t claim, const uint64_t *nodes, size_t count, struct buffer *why);
};

static inline uint64_t claim_bit(size_t claim) {
    return UINT64_C(1) << claim;
}
