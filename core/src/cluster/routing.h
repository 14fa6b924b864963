/* Takes proposals without a node to the leader, while any call runs the cluster.
 *
 *   RESTING --routing_begin--> QUEUED --a node takes it--> SENT --it ends--> RESTING
 *      ^-------routing_end-------' ^------it is refused-----'
 *
 * A user's proposal is routed from the start, until a wait for it ends with "nothing was proposed". A tool's proposal
 * is routed only during a wait for it.
 *
 * Invariants
 *  1. A queued proposal is at no node. The oldest one is sent first.
 *  2. A simulation sends it after the event that makes it due. So slices and looks do not change the run.
 *  3. Proposals that have waited for a leader reach it together. One that its full queue refuses is sent again when
 *     the earlier ones have ended. */
#pragma once

#include "runtime/condition.h"

struct cluster;
struct proposal;
struct ticket;

enum route_state { ROUTE_RESTING = 0, ROUTE_QUEUED, ROUTE_SENT };
enum route_due { DUE_NOW = 0, DUE_WITH_LEADER, DUE_AFTER_EVENTS, DUE_AFTER_PAUSE };
enum route_room { ROOM_NOT_AWAITED = 0, ROOM_MAY_BE_AWAITED, ROOM_AWAITED };

struct proposal_route {      /* of one proposal */
    uint8_t state;           /* enum route_state */
    uint8_t due;             /* enum route_due, while it is queued */
    uint8_t room;            /* enum route_room */
    bool by_user;            /* it is also routed while no call waits for it */
    uint16_t leader, target; /* at the last attempt */
    int64_t tried;           /* the time of that attempt, if it had a target */
    int64_t pause;           /* the end of DUE_AFTER_PAUSE */
    uint64_t events;         /* the end of DUE_AFTER_EVENTS */
    uint16_t refuser, named; /* the last node that refused it as no leader, and the leader that it named */
};

struct routing {                         /* of one cluster */
    uint64_t routed, queued;             /* how many proposals are not resting; how many of those are queued */
    uint64_t first_routed, first_queued; /* lower bounds of their tickets */
    uint64_t refusals;                   /* of the runtime, that were taken back */
    uint64_t sent;                       /* so far; it tells a waiting thread of another thread's work */
    int64_t pause_ended;                 /* when the latest pause ended; only a run beyond that instant ends it */
    int64_t turn_end;                    /* see qrt_cluster_turn; 0: there is no turn */
};

void routing_adopt(struct cluster *c, uint64_t first, uint64_t count); /* these proposals are a user's */
void routing_begin(struct cluster *c, uint64_t ticket);                /* also ends its wait for events or a leader */
void routing_end(struct cluster *c, struct proposal *p);
/* Whether a node has refused the proposal, so that it is to be sent again. */
bool routing_refused(struct cluster *c, struct proposal *p, const struct ticket *t);
void routing_catch_up(struct cluster *c); /* sends what is due; live nodes also run between two calls */
bool routing_lags(struct cluster *c);     /* a user's proposal is queued only because no call has routed it */

/* runtime_class.run with a condition. It returns QRT_OK early after it has routed something; `*routed` says so. */
qrt_status routing_run_once(struct cluster *c, int64_t until, const struct condition *condition, int64_t slice_ns,
                            bool *routed);
bool routing_slice_is_over(struct cluster *c, int64_t begun, int64_t slice_ns); /* begun: by stopwatch_ns */
/* runtime_class.run and runtime_class.step, with routing. */
qrt_status routing_run(struct cluster *c, int64_t until, const struct condition *condition, int64_t slice_ns);
uint64_t routing_step(struct cluster *c, uint64_t count);
/* Where a proposal without a node goes: to the leader, or to any node that takes it; 0: nowhere yet. */
uint16_t routing_target(struct cluster *c);
