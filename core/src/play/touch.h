/* A touch is one action of a user on a cluster: a click, a part of an address, or a recorded call.
 *
 *   {"is": "crash", "t": ns, "node" (or a client's number), "to", "message", "by", "value", "steps"}
 *
 * It follows all events of its instant. With "steps", only that many of them happen between the previous touch and this
 * one. Touches come from outside, so each field is validated. */
#pragma once

#include "base/json.h"
#include "cluster/cluster.h"

#define PLAY_CLIENTS 2 /* that the page draws */

/* ticket: of a proposal; other touches leave it alone. */
qrt_status touch_apply(struct cluster *c, const json_t *touch, uint64_t *ticket, struct error *e);
/* The same for a click on the user's own cluster. There a hold lasts until the touch "release". */
qrt_status touch_steer(struct cluster *c, const json_t *touch, uint64_t *ticket, struct error *e);

json_t *touch_parsed(const json_t *touch); /* its value as JSON; NULL: it is no JSON */
/* A string, or a list of numbers for bytes that are no text. The result is in `room`. */
struct bytes touch_bytes(const json_t *value, struct buffer *room);
struct call touch_position(const json_t *touch);

struct approach {  /* how a simulated cluster gets to the position of a call */
    int64_t until; /* it runs until then; -1: it does not run */
    uint64_t steps;
};
struct approach approach_of(const struct cluster *c, const struct call *position);
qrt_status approach(struct cluster *c, const struct call *position, struct error *e);
