/* Keeps names whose points collide off a ring. In the dialect xxh3, short and similar names such as db1 and db2 share
 * nearly all their points, so one of them would get all keys. The cost of a check does not depend on the ring's size. */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "placement/ring.h"

struct known_point {
    uint64_t position;
    uint32_t slot, turn;
};

struct ring_positions { /* zeroed: none. It has the points of all nodes that have ever joined */
    ARRAY(struct known_point);
    struct lookup index;
    ARRAY(uint32_t) turns; /* by slot: how many nodes have taken it. A point of an earlier turn is gone */
};

/* As ring_put, but refuses a member that would share a position with another node. */
qrt_status ring_put_apart(struct ring *r, struct ring_positions *known, const struct ring_member *members, size_t count,
                          struct error *e);
void ring_positions_clone(struct ring_positions *to, const struct ring_positions *from);
void ring_positions_free(struct ring_positions *known);
