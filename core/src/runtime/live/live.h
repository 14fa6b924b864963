/* The live runtime: one thread or process per node, real time, and ZeroMQ. Host, driver, service and protocols are the
 * same as in the simulator.
 *
 *   the handle's thread --order--> node thread 1..n (a host each)  --frames over PUSH/PULL--> node threads, clients
 *          |             --order--> clients' thread (all actors)   --frames-->                node threads
 *          |                              |
 *          |<------ journals, published views, tickets, history --'
 *   director's thread --order--> node threads     (a fault plan, on schedule)
 *
 * With transport inproc, all of these are threads of one process. With ipc and tcp, each node is a process that runs
 * the same node code (process/node.c), and the keeper's thread (process/keeper.c) represents it here. Orders then go
 * over a control socket, and the journal, view and clock are in shared memory (runtime/live/process/share.h).
 *
 * An actor is a thread with an inbox, a socket to each peer, orders, alarms, delayed frames and a journal of its
 * events. Trace time is CLOCK_BOOTTIME since the start, advanced where needed so that a receive always comes after its
 * send (hybrid clocks, Kulkarni et al. 2014; one host needs only the physical part).
 *
 * Invariants
 *  1. Only an actor's own thread touches its state, except what a mutex guards: orders, ready events and its view.
 *  2. An actor's events are later than every horizon that was merged before, so the merged trace only grows.
 *  3. A thread holds one mutex at a time, except that the director's may be taken before any other.
 *  4. On one host, each message is received, or traced as a drop with its reason. Only nodes by hand lose messages in
 *     their connections. */
#pragma once

#include "base/array.h"
#include "runtime/live/bells.h"
#include "runtime/live/clients.h"
#include "runtime/live/director.h"
#include "runtime/live/fates.h"
#include "runtime/live/node.h"
#include "runtime/targets.h"

#define WEIGH_NS 50000000 /* between two looks at the budget of memory */

struct waiter { /* a call that runs the cluster until something happens */
    struct waiter *next;
    uint64_t ticket; /* the ticket that it waits for; 0: it waits for something else */
    bool told;       /* something has happened since it last checked */
    bool idle;       /* it has slept for a whole period of merges */
    os_condition woken;
};

struct manual_client {  /* a client driven by the user's calls, not by a workload */
    uint64_t ticket;    /* of its last operation; 0: no such client; UINT64_MAX: no operation yet */
    const void *thread; /* the thread that submitted it */
    bool pooled;        /* it is lent for single operations, so no user may close it */
    bool blocks;        /* its last operation waits for a key or a lock */
};

struct live {
    struct runtime_config config;
    const struct hosting *hosting;     /* where its nodes are: hosting.h */
    void *own;                         /* the hosting's own state */
    uint16_t members[FAULT_NODES_MAX]; /* [i - 1]: the node in place i; by hand, written by the actor's thread */
    struct net net;
    uint64_t store_id;       /* the cluster id in its stores' files */
    bool silent;             /* the trace is not recorded, checked or watched: see journal.c */
    struct live_node *nodes; /* [1..n] */
    struct live_clients clients;
    struct director director;
    uint64_t client_bytes; /* memory that all clients together may use on a node */

    os_mutex fault_mutex;
    struct faults *faults;
    struct buffer fault_log; /* the engine's calls, for its copies in the nodes' processes */
    atomic_bool calm;

    struct log *log;              /* log.h */
    struct metrics *metrics;      /* metrics.c; NULL: disabled */
    char folder[OPTION_TEXT_MAX]; /* private, removed at the end; "": no folder */

    os_mutex wipe_mutex; /* one node decides at a time whether its disk may be wiped */
    os_mutex ticket_mutex;
    struct tickets tickets;
    ARRAY(struct manual_client) manual; /* of each client */
    ARRAY(uint16_t) spare;              /* idle clients to borrow; guarded by ticket_mutex */
    struct buffer answer;               /* returned by ticket() */

    /* If threads share the handle, a call admits other calls while it waits. NULL: the handle is not shared. */
    void (*recess)(void *handle, bool back);
    void *handle;
    bool ending;                     /* it is being closed: calls must not wait */
    const unsigned *_Atomic closers; /* see runtime_class.share; NULL: the handle is not shared */

    os_mutex notice_mutex;
    struct waiter *waiters;
    struct waiter *merger; /* the idle waiter that still wakes to merge the journals, or NULL */
    struct tree bells;
    uint64_t notices;
    atomic_uint_fast64_t changes; /* calls of live_notify */

    struct trace trace; /* merged; the handle's thread only */
    struct fates fates; /* likewise; only if nodes are processes */
    int64_t merged;
    int64_t weighed;                                /* when the budget of memory was last looked at */
    atomic_uint_fast64_t merged_count, trace_bytes; /* of `trace`, for the clients' thread */
    struct history history;                         /* returned by history() */
};

static inline uint16_t live_node_count(const struct live *l) { /* including spares, which all have a place */
    return l->net.nodes;
}

static inline uint16_t live_there(const struct live *l) { /* without the spares */
    return l->net.there;
}

/* The runtime identifies nodes by place; users and protocols identify them by number (protocol/places.h). The two
 * differ only for nodes by hand. A client's id is both its place and its number. */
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

void live_notify(struct live *l);                         /* something that run() may wait for has happened */
void live_answer(struct live *l, const struct answer *a); /* answers a ticket of this process */
bool live_down(const struct live *l, uint16_t node);      /* according to its view */
void *live_new(const struct runtime_config *config, struct trace_sink sink, struct error *e);
bool live_inherited(void *runtime); /* as in struct runtime_class */
void live_free(void *runtime);

/* class.c: what a node may hold in memory beside the data of its log and its machine, in bytes, from the options. */
uint64_t live_budget(const struct live *l);
/* Gives a node an order that has a ticket: a proposal, or a load of them. From any thread. */
qrt_status live_give(struct live *l, uint16_t node, const struct order *what, struct bytes data, uint64_t *ticket);

/* run.c */
void live_weigh(void *live, struct memory_use *use); /* from any thread */
void live_look(void *live, uint16_t group, struct cluster_seen *out);
struct live_targets {
    struct target_view view;
    struct face_row rows[FAULT_NODES_MAX + 1];
};
void live_look_for_targets(struct live *l, struct live_targets *out);
uint16_t live_leader(struct live *l);
qrt_status live_run(void *runtime, int64_t until, const struct condition *condition, int64_t slice_ns);
void live_bell(void *runtime, uint64_t ticket, int pipe, uint64_t message); /* as in struct runtime_class */
