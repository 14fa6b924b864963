/* A hosting is where the nodes of a live cluster run: in threads of this process, in child processes, or started by
 * hand. This table holds everything that differs between them, and the rest of live/ depends on nothing else. A NULL
 * entry means that the hosting has nothing special to do.
 *
 *   threads.c             all nodes are threads of this process
 *   process/owner.c       each node is a process, and this process owns them
 *   process/node.c        this process is one of those nodes
 *   deploy/live/node.c    this process is a node by hand
 *   deploy/live/client.c  this process is a client of nodes by hand */
#pragma once

#include "runtime/live/live.h"

struct hosting {
    bool remote; /* all nodes are elsewhere: all may be down, and only their own reports are known */
    bool copies; /* the nodes have copies of the fault engine, which replay this engine's calls */

    /* Called by the handle's thread. */
    qrt_status (*start)(struct live *l, struct error *e);
    void (*stopping)(struct live *l); /* before the other threads end */
    void (*stop)(struct live *l);     /* after all other threads have ended; also if start failed */
    qrt_status (*propose)(struct live *l, struct bytes data, uint64_t *ticket);
    qrt_status (*fault)(struct live *l, const struct plan *plan, struct error *e);
    void (*add_counts)(struct live *l, struct fault_log *log); /* the messages that the copies of the engine have hit */
    void (*tracebacks)(struct live *l, void (*each)(void *context, const char *text), void *context);
    void (*hurry)(struct live *l); /* as in struct runtime_class, for the hosting's own waits */

    /* Called by the handle's and the director's threads. An order on the heap has a ticket, which is answered later.
     * Any other order is complete when this returns, unless a process has not answered: then its status is
     * QRT_ETIMEOUT, and it takes effect later. */
    void (*order)(struct live *l, uint16_t node, struct order *o);
    uint16_t (*leader)(struct live *l); /* NULL: the node that reports itself as leader */

    /* Called by a node's thread and by the clients' thread. */
    size_t (*arrivals)(struct actor *a, void (*each)(void *self, const struct arrival *arrival), void *self);
    /* Sends to a client that has no address. */
    void (*reply)(struct actor *a, const struct envelope *head, const uint8_t *frame, uint32_t size);
    void (*replied)(struct actor *a, struct bytes frame); /* sees each such frame before faults delay or drop it */
    int64_t (*tick)(struct actor *a);                     /* after each burst; returns when to call it next */

    /* Called by a node's thread. */
    void (*answer)(struct live *l, const struct answer *a); /* of a ticket */
    struct order *(*take)(struct actor *a);                 /* NULL: orders come by its queue */
    void (*done)(struct actor *a, struct order *o);         /* notifies the order's sender, before it is freed */
    /* Records what a peer has acknowledged (protocol_deployment.proves). NULL: it need not be remembered. */
    void (*proved)(struct live *l, uint16_t peer, const struct proof *p);
    /* Between host_init and host_start: attaches state that outlives an incarnation. */
    void (*begin)(struct live_node *n);
    bool (*pause)(struct live_node *n); /* its work while paused; true: there may be more */
    void (*die)(struct live_node *n);   /* does not return; NULL: the node crashes within the process */
};

void thread_order(struct live *l, uint16_t node, struct order *o); /* threads.c: `order` for a node that is a thread */
extern const struct hosting threads_hosting, processes_hosting;
