/* A frame in transit with its envelope. Together they become one ZeroMQ message. */
#pragma once

#include <zmq.h>

#include "base/blob.h"
#include "runtime/live/net/pool.h"

struct envelope { /* precedes each frame in the same message, so that the frame's own bytes stay unchanged */
    uint16_t from, to;
    uint32_t kind; /* by hand, 0: a frame; others are not for a protocol (deploy/live/). Else see below */
    int64_t sent;
};

/* On one host, `kind` is the message's position on its link (board.h), plus this if a slip follows (delays.h). */
#define ENVELOPE_SLIP 1u
#define SLIP_BYTES_MAX 128

/* large: a blob that holds the envelope followed by the frame. NULL: the frame is borrowed. */
struct parcel {
    struct envelope head;
    const uint8_t *frame;
    uint32_t size;
    struct blob *large;
    bool is_fresh; /* nothing else has `large` yet, so its envelope may change */
};

/* Wraps a frame that follows OUTBOX_ROOM bytes, and writes the envelope there. The caller keeps its reference. */
struct parcel parcel_large(struct envelope head, struct blob *large);
/* The same with another frame of the same size. */
struct parcel parcel_changed(const struct parcel *p, const uint8_t *frame);
/* False: out of memory. A large frame is not copied; the message holds a reference to it. pool: the calling thread's
 * pool for small frames, or NULL. */
bool parcel_pack(zmq_msg_t *m, const struct parcel *p, struct pool *pool);
/* Keeps a parcel for later, when a borrowed frame may be gone. The caller owns the returned reference. */
struct blob *parcel_keep(const struct parcel *p);
struct parcel parcel_kept(struct blob *kept);
