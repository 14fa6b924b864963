/* A state drops a message that its receiver ignores. That the receiver will ignore it for ever is a guess, which
 * forget_prove proves by induction over the steps that the walk has taken.
 *
 * Each place has a set `gone`: the messages that a state with this place may lack.
 *
 * Invariants
 *  1. A place ignores each message of its set `gone`, and no message is both gone and kept.
 *  2. Within a walk, forget_drops gives the same answer for the same place and message. So a path can be rebuilt.
 *  3. If forget_is_proved, then what is gone at a place is gone at each place that a step or a renaming has led to.
 *
 * By 1 and 3, no state lacks a message that would have had an effect. If 3 fails, the next walk keeps the message at
 * the places before the one that needs it. Zero-initialise, then use. */
#pragma once

#include "base/array.h"
#include "tools/explore/model/system.h"

struct fates { /* of 64 messages at one place, a bit for each */
    uint64_t gone, kept;
};

struct inbox { /* of a place */
    ARRAY(struct fates) fates;
    uint32_t gone_count;
    bool reached; /* in this walk */
};

struct passage { /* from one place to another: a step, or a renaming of the nodes */
    uint32_t from, to;
    uint32_t renaming; /* 0: it is a step */
    uint32_t proved;   /* the gone_count of `from` at the last proof */
};

struct forgetting {
    ARRAY(struct inbox) inboxes; /* by place */
    ARRAY(struct passage) passages;
    ARRAY(bool) taken; /* by reaction: it is among the passages */
    uint64_t fate_bytes;
    bool refuted; /* a proof of this walk has failed */
};

/* Before each walk. It learns from a failed proof. */
void forget_begin(struct forgetting *f, const struct system *s);
/* Whether a state with these places drops the message. */
bool forget_drops(struct forgetting *f, struct system *s, const uint32_t *places, uint32_t message);
/* That reaction has led to the state. Notes it for the proof, and drops the state's ignored messages. */
void forget_after(struct forgetting *f, struct system *s, uint32_t reaction, struct words *state);
/* Continues the proof. It may compute steps, so it returns true after a while: then call it again. */
bool forget_prove(struct forgetting *f, struct system *s);
bool forget_is_proved(const struct forgetting *f);
uint64_t forget_memory(const struct forgetting *f);
void forget_free(struct forgetting *f);
