/* The messages that a fault delays. They wait at their sender, unless that is a node's process: it may be killed or
 * stopped meanwhile. So it sends each at once, with a slip that says when it is due, and the receiver holds it. */
#pragma once

#include "base/array.h"
#include "runtime/link.h"
#include "runtime/live/net/parcel.h"

#define LIVE_DELAYED_BYTES (32u << 20) /* of one actor, in each direction */

struct delayed {
    struct blob *message; /* envelope and frame; NULL: the slot is free */
    uint32_t next_free;
    bool in_order; /* at a receiver: later messages of its link wait for it */
};

struct delays {
    struct heap due;
    ARRAY(struct delayed) slots;
    uint64_t bytes;
    uint32_t free; /* 1 + the first free slot, or 0 */
    struct trips trips;
    ARRAY(struct link) links; /* at a receiver, `sequence` counts the messages that wait in order */
    uint16_t nodes;
};

struct slip {         /* follows the frame */
    struct trip trip; /* size 0: the end of a fault does not bring it forward */
    int64_t due;
    uint64_t easings; /* faults_easings at the sender */
};

void delays_init(struct delays *d, uint16_t nodes);
void delays_free(struct delays *d);
/* other: the end that is not this actor's. own: this actor's end, which matters only for the clients. */
struct link *delays_link(struct delays *d, uint16_t own, uint16_t other);
bool delays_add(struct delays *d, const struct parcel *p, int64_t due, bool in_order); /* false: there is no room */
/* At a receiver. slip NULL: the message only waits for those before it. */
bool delays_hold(struct delays *d, const struct parcel *p, const struct slip *slip, int64_t now);
struct delayed delays_take(struct delays *d);                 /* the first that is due; the caller gets its reference */
bool delays_have_older(const struct delays *d, int64_t time); /* one that was sent by then */

static inline int64_t delays_next(const struct delays *d) {
    return d->due.count ? d->due.keys[0].time : INT64_MAX;
}
