/* Where the nodes of a live cluster are: threads of this process, processes that it keeps, or started by hand. What differs then
 * is in this table, and the rest of live/ asks nothing else. NULL: there it is nothing.
 *
 *   threads.c             all nodes are here
 *   process/owner.c       each is a process, and here is their owner
 *   process/node.c        here is one of those
 *   deploy/live/node.c    here is a node by hand
 *   deploy/live/client.c  here is a client of such nodes */
#pragma once

#include "runtime/live/live.h"

struct hosting {
    bool remote; /* no node is ours: none may be there, and what is known of them they have said themselves */
    bool copies; /* the nodes have fault engines of their own, which are told what this one was told */

    /* The handle's thread. */
    qrt_status (*start)(struct live *l, struct error *e);
    void (*stop)(struct live *l); /* behind all other threads; also when start has failed */
    qrt_status (*propose)(struct live *l, struct bytes data, uint64_t *ticket);
    qrt_status (*fault)(struct live *l, const struct plan *plan, struct error *e);
    void (*tracebacks)(struct live *l, void (*each)(void *context, const char *text), void *context);
    void (*hurry)(struct live *l); /* as of struct runtime_class, for what the site itself waits for */

    /* The handle's and the director's. An order from the heap has a ticket, which is answered; any other was carried out when this
     * returns. */
    void (*order)(struct live *l, uint16_t node, struct order *o);
    uint16_t (*leader)(struct live *l); /* NULL: who says so of himself */

    /* A node's thread, and the clients'. */
    size_t (*arrivals)(struct actor *a, void (*each)(void *self, const struct arrival *arrival), void *self);
    bool (*down)(const struct live *l, uint16_t peer); /* NULL: one that is down drops itself what comes for it */
    /* To a client who has no address. */
    void (*reply)(struct actor *a, const struct envelope *head, const uint8_t *frame, uint32_t size);
    int64_t (*tick)(struct actor *a); /* behind each burst; when it wants to be called again */

    /* A node's thread. */
    void (*answer)(struct live *l, const struct answer *a, int64_t time); /* of a ticket */
    struct order *(*take)(struct actor *a);                               /* NULL: orders come by its queue */
    void (*done)(struct actor *a, struct order *o);                       /* tells who gave it, before it is freed */
    /* What a peer has proved of itself (protocol_deployment.proves). NULL: nobody need remember it. */
    void (*proved)(struct live *l, uint16_t peer, const struct proof *p);
    void (*begin)(struct live_node *n); /* between host_init and host_start: what outlives an incarnation */
    bool (*pause)(struct live_node *n); /* what it does while it is paused; true: there may be more */
    void (*die)(struct live_node *n);   /* does not return; NULL: it crashes in its place */
};

void thread_order(struct live *l, uint16_t node, struct order *o); /* threads.c: `order`, where the node is a thread */
extern const struct hosting threads_hosting, processes_hosting;
