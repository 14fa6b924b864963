/* A load's dispatcher says when its clients begin, and gives out the requests of a load with a rate. Each runtime
 * carries out what it says.
 *
 * A rate is an open loop. Requests are due at the times of one Poisson process, whatever happens to earlier ones, and
 * each has `timeout` from then. Otherwise the requests that an outage has delayed would seem not to have waited (Tene's
 * coordinated omission). A request that finds no free client, and may not add one, waits its turn. The requests before
 * it have earlier deadlines, so it gets a client before its own has passed. */
#pragma once

#include "base/array.h"
#include "client/client.h"

#define DISPATCHER_TIMER 0 /* of the load's first client, whose own timers count from 1 */

struct arrival_of_load { /* a place in the Poisson process */
    struct random random;
    double ns;       /* since the load began */
    uint64_t number; /* of earlier requests */
};

struct dispatcher {
    struct client_job job; /* of its latest client */
    ARRAY(uint16_t) clients;
    ARRAY(uint16_t) idle; /* clients that wait for a request, from `first_idle` on */
    size_t first_idle;
    size_t started, stopped, left; /* how many of `clients` */
    size_t most;                   /* of `clients` */
    int64_t begun;                 /* INT64_MAX: not yet */
    struct arrival_of_load oldest; /* the first request that no client has got */
    struct arrival_of_load coming; /* the first that is not yet due */
    bool over;                     /* it gives out no further request */
};

struct dispatchers { /* of the loads that have not ended */
    ARRAY(struct dispatcher);
};

struct dispatcher *dispatcher_of(const struct dispatchers *all, uint32_t load); /* NULL: it has ended */
/* Adds a new client of a load. True: the load now has the clients with which it begins, so dispatch. */
bool dispatchers_join(struct dispatchers *all, const struct client_job *job, uint16_t client, uint64_t seed,
                      struct history *h);
/* A client has ended its request. True: dispatch. */
bool dispatcher_release(struct dispatcher *d, uint16_t client);
/* A client is done. Returns the dispatcher if it must now stop the others; else NULL. */
struct dispatcher *dispatchers_leave(struct dispatchers *all, uint32_t load, struct history *h, int64_t now);
void dispatchers_stop(struct dispatchers *all); /* before the runtime stops their clients */

/* The next thing to do. Dispatching calls this until it returns DISPATCH_SLEEP. ready: see client_job.begins_by. */
struct dispatch dispatcher_next(struct dispatcher *d, struct history *h, int64_t now, bool ready);
static inline bool dispatcher_waits(const struct dispatcher *d) {
    return d->begun == INT64_MAX;
}

void dispatchers_clone(struct dispatchers *to, const struct dispatchers *from);
void dispatchers_free(struct dispatchers *all);
uint64_t dispatchers_fold(uint64_t hash, const struct dispatchers *all);
