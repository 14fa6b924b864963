/* Decides whether replicas agree, and if not, which one is wrong. The rule is a function of their digests at the log
 * indices that they have in common (node/audit/digest.h).
 *
 * Up to a given index, all replicas apply the same entries and reach the same state. A difference is caused by a bug,
 * faulty memory, a swapped folder or another version, and only a vote can tell which replica is right: the state of
 * more than half of all members counts. So one peer alone cannot convict a node, and in a cluster of two neither node
 * is convicted. Members whose logs differ at any index are not counted together. */
#pragma once

#include <stddef.h>

#include "node/audit/digest.h"

enum replicas_step { /* in order of severity */
                     REPLICAS_ALIKE = 0,
                     REPLICAS_SPLIT = 1, /* `who` differs, and there is no majority */
                     REPLICAS_PEER = 2,  /* `who` differs from the majority, which includes this node */
                     REPLICAS_SELF = 3,  /* this node differs from the majority, which includes `who` */
};

struct replicas_verdict {
    enum replicas_step step;
    uint16_t who;
    uint64_t index;
    bool log;   /* the logs differ, not only the states */
    bool open;  /* of a split: the members without a digest at the index could still make a majority */
    bool saved; /* for replicas_text: this node's snapshot is past the index, so no replay can correct it */
};

/* all[1..last]: the digests of each place, zeroed if unknown. members: how many of the places are members. */
struct replicas_verdict replicas_judge(const struct digests *all, uint16_t last, uint16_t members, uint16_t self);
/* The verdict for the operator, without the node's name; "" if the replicas agree. machine: the name of the user's
 * machine, which may be the cause; NULL for a built-in machine. */
void replicas_text(const struct replicas_verdict *v, const char *machine, char *out, size_t size);
