/* Copies the data of a frozen slot from the source of a move to its target, with several chunks under way.
 *
 * Each lane reads a chunk from the source, writes it to the target, and reads the next. No timer resends a chunk,
 * because a timer cannot tell a slow link from a lost message. Instead the mover sends a small request after the
 * chunks, over the same link and through the same log. If that is answered first, they were lost.
 *
 * A lane's chunks grow while they pass without queueing, and shrink otherwise. So they fill a long link, and do not
 * hold up the heartbeats on a slow one. */
#pragma once

#include "client/roles/role.h"
#include "node/shard/move_commands.h"

enum copy_side { COPY_SOURCE = 0, COPY_TARGET = 1 };

struct lane {
    uint8_t step;       /* SLOT_EXPORT or SLOT_TAKE; 0: it has nothing to do */
    bool more;          /* the source has items after this chunk */
    uint32_t size;      /* of its next chunk, in bytes */
    uint64_t number;    /* of its request; 0: the request is still to be sent */
    uint64_t after;     /* how many operations the client had begun when it sent the request */
    int64_t since;      /* when it asked for this chunk */
    struct buffer last; /* part and key of its last item */
    struct buffer items;
};

struct slot_copy {                        /* zeroed: nothing is copied yet */
    uint16_t slot, groups[2], leaders[2]; /* by enum copy_side */
    uint32_t version;
    uint64_t counter;    /* of the source's machine */
    bool begun, divided; /* divided: the first chunk has shown that more lanes are needed */
    int64_t quick_ns;    /* a chunk that takes less has met no queue */
    struct lane lanes[SLOT_LANES];
};

/* Call when slot, groups, leaders and version are set. */
void slot_copy_begin(struct slot_copy *c);
/* The side that owes the oldest answer. False: the target has committed all data. */
bool slot_copy_awaits(const struct slot_copy *c, enum copy_side *side);
/* `leader` has answered the client's current operation. Earlier requests to that side without an answer were lost. */
void slot_copy_passed(struct slot_copy *c, const struct role_state *s, enum copy_side side, uint16_t leader);
/* As `extra` and `heard` of a role. heard returns the step that the answer has ended, or 0. */
bool slot_copy_extra(struct slot_copy *c, struct role_state *s, struct role_extra *x, struct buffer *request);
uint8_t slot_copy_heard(struct slot_copy *c, const struct role_state *s, uint64_t number, struct bytes data);
void slot_copy_clone(struct slot_copy *to, const struct slot_copy *from);
uint64_t slot_copy_fingerprint(const struct slot_copy *c);
void slot_copy_free(struct slot_copy *c); /* leaves it zeroed */
