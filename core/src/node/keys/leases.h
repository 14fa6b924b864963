/* The leases that a leader has granted to the caches of clients, and the writes that wait for them. See leases.c. */
#pragma once

#include "base/array.h"
#include "machine/tree.h"
#include "protocol/protocol.h"

#define LEASES_TIMER 100 /* of the instance's group; protocols that suit caches have no timer of that number */

struct host;
struct instance;
struct waiting_write;

struct leases {                         /* zero-initialise; all times are of the node's monotonic clock */
    uint64_t term;                      /* in which this node leads; 0: it does not */
    int64_t barred;                     /* until then clients may hold leases of an earlier leader */
    int64_t swept;                      /* when expired leases were last removed */
    struct tree holders;                /* by key: an array of struct holder */
    ARRAY(struct waiting_write) writes; /* in the order of their arrival */
};

void leases_free(struct leases *l);
struct leases leases_clone(const struct leases *l);
uint64_t leases_fingerprint(const struct leases *l);

/* Call after every input: notices when the node begins or ceases to lead. */
void leases_follow(struct host *h, struct instance *in);
/* The read of a client's request `number` is answered now. The leader's term if the client may keep the answer, else
 * 0. */
uint64_t leases_grant(struct host *h, struct instance *in, uint16_t client, uint64_t number, struct bytes command);
/* At a leader: offers a client's pending write with that token. True: the write is held, and is proposed as soon as
 * its key has no lease. */
bool leases_hold(struct host *h, struct instance *in, const struct message *m, uint64_t token);
void leases_on_release(struct host *h, struct instance *in, const struct message *m);
void leases_on_timer(struct host *h, struct instance *in);
