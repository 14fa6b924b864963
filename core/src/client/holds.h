/* The locks that a client holds: until when it may rely on each, and when it renews. node/keys/expiry.c has the other side.
 *
 * Invariants
 *  1. A lock is relied on for its ttl, counted from before the request that took or renewed it. The leader adds the
 *     drift of clocks.
 *  2. A renewal needs no session, and runs beside the client's operation. Its number is the time at which it was sent,
 *     so that any answer counts from its own request, however late it comes.
 *  3. A lock that is kept is renewed until a node says that it is lost, also after its time. A new leader may still
 *     have it, and then no other client has had it in between. */
#pragma once

#include "base/array.h"
#include "client/client.h"
#include "machine/coordination.h"

#define HOLDS_TIMER 4
#define HOLDS_NUMBER (UINT64_C(1) << 63) /* in the numbers of renewals */

struct hold;
struct holds { /* zero-initialise; all times are of the client's clock */
    ARRAY(struct hold);
};

void holds_free(struct holds *h);
struct holds holds_clone(const struct holds *h);
uint64_t holds_fold(uint64_t hash, const struct holds *h);

/* A request that began at `sent` was granted. how: QRT_LOCK_GRANTED or QRT_LOCK_RENEWED. */
void holds_grant(struct holds *h, struct client_io *io, uint8_t how, const struct lock_grant *grant, uint64_t holder,
                 int64_t sent);
void holds_forget(struct holds *h, struct client_io *io, uint64_t token); /* before the lock is released */
int64_t holds_until(const struct holds *h, uint64_t token);               /* INT64_MIN: it has no such lock */
/* io: may be NULL directly after the grant, or to stop keeping it. */
void holds_keep(struct holds *h, struct client_io *io, uint64_t token, bool keep);

/* Sends a command once, without a session, beside the client's operation. */
void holds_send(struct client_io *io, uint16_t node, uint64_t number, const struct coordination *c);
/* At HOLDS_TIMER: whether a renewal has had no answer, so that the next should go to another node. */
bool holds_unanswered(const struct holds *h, int64_t now);
void holds_renew(struct holds *h, struct client_io *io, uint16_t node, int64_t retry_ns);
/* The answer to a renewal. */
void holds_hear(struct holds *h, struct client_io *io, const struct wire_client_reply *reply, int64_t retry_ns);
