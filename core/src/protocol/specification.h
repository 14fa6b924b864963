/* What a user says must hold in a protocol of their own. A claim is a function of the honest nodes that run. Runs judge
 * claims in cluster/verdict/specified.c, and searches in tools/explore/model/invariants.c. A set of claims has bit i for claim i. */
#pragma once

#include "base/memory.h"
#include "base/status.h"
#include "quorate.h"

#define CLAIMS_MAX 64
#define CLAIM_NAME_MAX 64 /* bytes, with the NUL */
#define CLAIM_PLACE_MAX 96
#define SETTLE_DEFAULT_NS INT64_C(5000000000)
#define SETTLE_MAX_NS (86400 * INT64_C(1000000000))
#define DEADLOCK "no-deadlock" /* the name of that property */
#define CLAIM_STARVES "its first function is true in a fair run, and its second one is never true from there on"

/* A `leads_to` is two claims with one name: a CLAIM_WHEN, and right after it a CLAIM_THEN, which has the verdict. */
enum claim_kind { CLAIM_INVARIANT, CLAIM_EVENTUALLY, CLAIM_SOMETIMES, CLAIM_STEP, CLAIM_WHEN, CLAIM_THEN, CLAIM_KINDS };
/* FAILED: the function itself is wrong, for example it changes a node. That violates a claim of any kind. */
enum claim_answer { CLAIM_TRUE, CLAIM_FALSE, CLAIM_FAILED };

struct specification {
    struct claim {
        char name[CLAIM_NAME_MAX], place[CLAIM_PLACE_MAX];
        uint8_t kind;
    } claims[CLAIMS_MAX];
    size_t count;
    uint64_t of[CLAIM_KINDS]; /* the claims of each kind */
    uint64_t required;        /* the `sometimes` that a test must reach: must_reach */
    int64_t settle;           /* ns */
    bool settle_given;        /* else it is the default, which a campaign may scale */
    bool deadlock;            /* a search looks for one */
    void *context;
    /* nodes: the binding's numbers, by id - 1; 0: down or Byzantine. For a step: all before it, and then all after it.
     * Appends the text of the answer. */
    qrt_returned (*judge)(void *context, uint32_t claim, const uint64_t *nodes, size_t count, struct buffer *text);
    /* Copies the state of a node, for `before`. The protocol destroys the copy. NULL: it has failed, and set `why`. */
    void *(*copy)(const void *state, struct error *why);
};

/* An answer that is no truth value, and may not mean what it counts as (cluster/verdict/returned.c). */
struct odd_answer {
    uint8_t kind;
    char shown[47];
};

/* What the claims have answered so far, in a run or a search (cluster/verdict/returned.h). Each number is a set of claims. */
struct claims_heard {
    uint64_t reached;  /* were true */
    uint64_t affirmed; /* returned true */
    uint64_t silent;   /* held by returning nothing */
    uint64_t clear;    /* returned true or false, or held by returning nothing */
    uint64_t timed;    /* read a clock */
    struct odd_answer odd[CLAIMS_MAX];
};

static inline uint64_t claim_bit(size_t claim) {
    return UINT64_C(1) << claim;
}

/* The claims that are violated as soon as they are false. */
static inline uint64_t claims_of_safety(const struct specification *s) {
    return s->of[CLAIM_INVARIANT] | s->of[CLAIM_STEP];
}

/* The claims that are judged after the last fault, or in fair runs. */
static inline uint64_t claims_of_progress(const struct specification *s) {
    return s->of[CLAIM_EVENTUALLY] | s->of[CLAIM_THEN];
}
