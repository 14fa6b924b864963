/* All clients of a live cluster, on one thread. */
#pragma once

#include "base/array.h"
#include "client/job.h"
#include "record/history/history.h"
#include "runtime/clients.h"
#include "runtime/dispatcher.h"
#include "runtime/live/actor.h"
#include "runtime/memory_budget.h"

#define CLIENTS_OWN_MAX (RESUMERS + 1)

struct live_client {
    struct client *client;
    struct outbox out;
    uint64_t sends, ticket;
    size_t in_flight; /* client_in_flight after its last input */
    uint32_t load;    /* its number; 0: it belongs to no load */
    bool manual, idle, closed;
    bool serves; /* a request of its dispatcher */
};

struct live_clients {
    struct actor actor;
    ARRAY(struct live_client) clients;
    struct client_places places;
    struct dispatchers dispatchers;
    atomic_bool faulted; /* a fault has begun, so no load waits for leaders */
    size_t own; /* how many of the clients the cluster has started for itself: they come first, and have the last ids */
    int64_t epoch_us;          /* see client_config */
    uint64_t first;            /* request numbers start here */
    struct client_link *links; /* see client_io */
    size_t in_flight;          /* of all clients */
    atomic_size_t busy;        /* clients that are not idle */
    atomic_size_t loads_busy;  /* those of them that belong to loads */
    os_mutex mutex;            /* guards history and counts */
    struct history history;
    uint64_t history_limit;  /* bytes; 0: it keeps all operations */
    struct capture *capture; /* of the history, or NULL */
    bool uncaptured;         /* the capture has stopped, and that was logged */
    struct runtime_counts counts;
    struct memory_budget budget; /* the thread's own view of it: loads also grow while no call waits */
    int64_t weighed;
    struct error halted; /* why it has stopped the loads, until a call reports that; guarded by the mutex */
};

void clients_init(struct live_clients *c);
qrt_status clients_start(struct live_clients *c, struct error *e); /* starts their thread and capture */
void clients_free(struct live_clients *c);
/* True once after the loads were stopped at the budget of memory; `why` then has the error. */
bool clients_halted(struct live_clients *c, struct error *why);
void clients_count_room(struct actor *a, struct order *o); /* ORDER_CALL: o->number = how many more fit */
void clients_close(struct actor *a, struct order *o);      /* ORDER_CALL: o->client */
void clients_extend(struct actor *a, struct order *o); /* ORDER_CALL: o->client, o->ticket; o->offset: the deadline */
void clients_call(struct actor *a, struct order *o);   /* ORDER_CALL: o->data is a struct client_call */
void clients_hear_more(struct actor *a,
                       /* ORDER_CALL: nodes were added or removed; o->operations: a bit for each removed node. */
                       struct order *o);
