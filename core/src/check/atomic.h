/* Statistics of the checker of atomic commit: transactions, and which participant was blocked for how long. Blocking
 * is normal in two-phase commit, so it is reported as data, not as a violation. Times are ns since the run began. */
#pragma once

#include "check/check.h"

struct atomic_counts {
    uint64_t begun, committed, aborted;
    uint64_t undecided; /* (transaction, node) pairs: prepared, up, and without a decision */
    uint64_t blocked;   /* of these, those that asked and found no node that knew the decision */
    size_t episodes;    /* times that a participant was blocked */
};

struct atomic_episode {
    uint64_t transaction;
    uint16_t node, manager;
    int64_t doubted;      /* when it prepared, or restarted as prepared */
    int64_t since, until; /* until: INT64_MAX while it lasts; it ends with the decision or with a crash */
};

struct atomic_part { /* one node in one transaction */
    uint8_t vote, decision, state;
    bool forgot;  /* it has decided, but a crash has put it in doubt again */
    bool bound;   /* it has noted its decision since it last started, which it does once the record is durable */
    uint8_t lost; /* QRT_START_WIPED or QRT_START_DAMAGED: that hit its disk after it voted or decided; else 0 */
};

/* False when the checker of atomic commit is not active; then all counts are 0. */
bool atomic_counts_of(const struct checkers *c, struct atomic_counts *counts);
/* Episodes in the order in which they began; false after the last. */
bool atomic_episode_at(const struct checkers *c, size_t i, struct atomic_episode *episode);
struct atomic_blocked { /* the nodes whose episodes last */
    unsigned count;
    int64_t since;  /* the earliest; INT64_MAX: no node is blocked */
    char names[64]; /* "n2, n3 and n5" */
};
struct atomic_blocked atomic_blocked_of(const struct checkers *c); /* c may be NULL */
/* The first transaction with this digest that the node began at `since` or later; 0: there is no such transaction. */
uint64_t atomic_begun(const struct checkers *c, uint16_t node, uint64_t digest, int64_t since);
uint64_t atomic_latest(const struct checkers *c); /* the transaction that began last; 0: none has begun */
/* False when the transaction or the node is unknown. */
bool atomic_part_of(const struct checkers *c, uint64_t transaction, uint16_t node, struct atomic_part *part);
