/* The live runtime: a thread or a process a node, real time, ZeroMQ; host, driver, service, protocols are the simulator's.
 *
 *   the handle's thread --order--> node thread 1..n (a host each)  --frames over PUSH/PULL--> node threads, clients
 *          |             --order--> clients' thread (all actors)   --frames-->                node threads
 *          |                              |
 *          |<------ journals, published views, tickets, history --'
 *   director's thread --order--> node threads     (what a plan does at its time)
 *
 * With transport inproc all of these are threads of one process. With ipc and tcp each node is a process of its own that runs
 * the same node code (process/node.c); the keeper's thread (process/keeper.c) stands for it here: orders go over a control
 * socket, and journal, view and clock lie in memory that both have mapped (runtime/live/process/share.h).
 *
 * An actor is a thread with an inbox, a socket to each peer, orders, alarms, delayed frames and a journal of its events.
 * Trace time is CLOCK_BOOTTIME since the start, drawn forward where needed so that a receive always stands behind its
 * send (Kulkarni et al. 2014, hybrid clocks, of which one host needs only the physical part).
 *
 * Invariants
 *  1. What belongs to an actor is touched by its thread alone, except behind a mutex: orders, ready events, its view.
 *  2. An actor's events have times above every horizon that was merged before, so the merged trace only grows.
 *  3. Mutexes are taken one at a time, except director before any other.
 *  4. No message is lost in silence: a full queue is counted and traced as a drop.
 */
#pragma once

#include "base/thread.h"
#include "runtime/live/clients.h"
#include "runtime/live/director.h"
#include "runtime/live/node.h"

struct waiter { /* a call that runs the cluster until something happens */
    struct waiter *next;
    uint64_t ticket; /* whose answer it waits for; 0: for something else */
    bool told;       /* something has happened since it looked last */
    pthread_cond_t woken;
};

struct manual_client {  /* a client that does what it is told */
    uint64_t ticket;    /* of its last operation; 0: there is no such client, UINT64_MAX: it had none */
    const void *thread; /* that asked for it */
};

struct live {
    struct runtime_config config;
    const struct hosting *hosting;     /* where its nodes are: hosting.h */
    void *own;                         /* the site's */
    uint16_t members[FAULT_NODES_MAX]; /* [i - 1]: who is in place i. By hand its actor's thread writes it */
    struct net net;
    uint64_t store_id;       /* the cluster's id in what its stores have written */
    bool silent;             /* nobody keeps, checks or watches the trace: see journal.c */
    struct live_node *nodes; /* [1..n] */
    struct live_clients clients;
    struct director director;
    uint64_t client_bytes; /* that all clients together may make a node hold */

    pthread_mutex_t fault_mutex;
    struct faults *faults;
    struct buffer fault_log;        /* what the engine was told, for its copies in the nodes' processes */
    struct fault_action fault_last; /* of a copy: what it was told of last */
    atomic_bool calm;

    struct log *log;              /* log.h */
    struct metrics *metrics;      /* metrics.c; NULL: none are wanted */
    char folder[OPTION_TEXT_MAX]; /* private, removed at the end; "": none */

    pthread_mutex_t wipe_mutex; /* one node decides at a time whether its disk may be wiped */
    pthread_mutex_t ticket_mutex;
    struct tickets tickets;
    struct manual_client *manual; /* of each client */
    size_t manual_count, manual_capacity;
    uint16_t *spare; /* clients that are nobody's and wait for nothing: behind ticket_mutex */
    size_t spare_count, spare_capacity;
    struct buffer answer; /* handed out by ticket() */

    /* Threads may share the handle: a call lets others in while it waits. NULL: they may not. */
    void (*recess)(void *handle, bool back);
    void *handle;
    bool ending; /* it is being closed: nobody waits any more */

    pthread_mutex_t notice_mutex;
    struct waiter *waiters;
    uint64_t notices;

    struct trace trace; /* merged; the handle's thread only */
    int64_t merged;
    struct history history; /* handed out by history() */
};

static inline uint16_t live_node_count(const struct live *l) { /* with the spares, who all have their place */
    return l->net.nodes;
}

static inline uint16_t live_there(const struct live *l) { /* without them */
    return l->net.there;
}

/* Nodes are known here by their places, and to people and protocols by their numbers (protocol/places.h): by hand these may
 * differ. Of the clients and their ids both are the same. */
static inline uint16_t live_number(const struct live *l, uint16_t place) {
    return place && place <= live_node_count(l) ? l->members[place - 1] : place;
}
static inline uint16_t live_place(const struct live *l, uint16_t number) {
    return number > NODE_LAST ? number : node_place(number, live_node_count(l));
}

static inline struct live *live_of(struct net *n) {
    return (struct live *)((char *)n - offsetof(struct live, net));
}

static inline void live_recess(struct live *l, bool back) {
    if (l->recess) l->recess(l->handle, back);
}

static inline int64_t live_now(const struct live *l) { /* ns since the start */
    return net_now(&l->net);
}

void live_notify(struct live *l); /* something that run() may wait for has happened */
void live_answer(struct live *l, const struct answer *a, int64_t time); /* of a ticket of this process */
bool live_down(const struct live *l, uint16_t node);                    /* says its view */
void *live_new(const struct runtime_config *config, struct trace_sink sink, struct error *e);
void live_free(void *runtime);

/* class.c: what a node may hold in memory beside the data of its log and its machine, in bytes, from the options. */
uint64_t live_budget(const struct live *l);
/* Gives a node an order that has a ticket: a proposal, or a load of them. From any thread. */
qrt_status live_give(struct live *l, uint16_t node, const struct order *what, struct bytes data, uint64_t *ticket);

/* run.c */
void live_look(void *live, uint16_t group, struct cluster_seen *out);
uint16_t live_leader(struct live *l);
qrt_status live_run(void *runtime, int64_t until, const struct condition *condition, int64_t slice_ns);
