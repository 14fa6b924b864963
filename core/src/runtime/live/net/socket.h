/* The sockets of one thread, an inbox and one to each peer: how it sends, receives and sleeps. */
#pragma once

#include <errno.h>
#include <zmq.h>

#include "runtime/live/net/net.h"
#include "runtime/live/net/parcel.h"

#define LIVE_BURST 128      /* inputs between two flushes: one group commit */
#define LISTEN_BY_NAME (-2) /* for sockets_bind: no descriptor is given; the endpoint is bound */

struct arrival {
    uint16_t from, to;
    int64_t sent;
    struct bytes frame;
};

struct pace {                   /* of its sleeps */
    int64_t mean;               /* ns between two, a moving mean */
    atomic_int_fast64_t active; /* when it last went to sleep, */
    int cpu;                    /* and on which processor */
};

struct sockets {
    struct net *net;
    uint16_t id;         /* node; 0: the clients */
    void *inbox, **out;  /* out[0]: to the clients, out[i]: to node i */
    struct pool *pool;   /* of what it sends */
    struct reach *reach; /* how `out` stands; NULL: nobody asks */
    uint16_t newest;     /* who was connected to last, */
    int64_t greeted;     /* and when */
    int64_t ahead;       /* who says that he has sent something later than that has a wrong clock */
    bool everywhere; /* it listens on every address of the host, because its name has only loopback addresses here */
    /* sleep.c */
    atomic_bool pending; /* there may be something else to do than to receive */
    int wake;            /* readable then, */
    bool own_wake;       /* an eventfd of its own; else whoever has its other end writes there */
    int signal;          /* readable when something may have come */
    void *waker;         /* a socket whose other end is the inbox; NULL: it has none */
    zmq_msg_t early;     /* with a waker: the message that ended a sleep, */
    bool came_early;     /* where this is true */
    bool drained;        /* the inbox was found empty since the last message */
    int patience;        /* ms, its ZMQ_RCVTIMEO; 0: not yet set */
    uint32_t few;        /* bursts in a row that were few messages */
    struct pace pace;
    atomic_bool asleep; /* in its inbox */
};

/* wake: a descriptor that is readable when something is pending, taken; -1: one of its own. */
qrt_status sockets_init(struct sockets *s, struct net *n, uint16_t id, int wake, struct error *e);
qrt_status sockets_bind(struct sockets *s, int listener, struct error *e); /* listener: taken; -1 for inproc */
/* A Unix socket is found by its file, which cleaners of /tmp and /run remove. True: it had gone, and is there again. */
bool sockets_listen_again(struct sockets *s);
qrt_status sockets_connect(struct sockets *s, struct error *e);
qrt_status sockets_connect_to(struct sockets *s, uint16_t peer, struct error *e);
void sockets_disconnect(struct sockets *s, uint16_t peer);
void sockets_free(struct sockets *s);

/* The handshake with it may still be under way. */
bool sockets_greet(const struct sockets *s, uint16_t peer);
/* False: its queue is full, or there is nobody to take it. */
bool sockets_send(struct sockets *s, uint16_t peer, const struct parcel *p);
/* Calls `each` with up to LIVE_BURST arrivals, and `reject` for what its sender had no right to send (sender 0: nobody knows
 * him); returns how many there were. */
size_t sockets_receive(struct sockets *s, void (*each)(void *self, const struct arrival *arrival), void *self,
                       void (*reject)(struct sockets *s, uint16_t sender));

/* Without waiting, and whatever signals come: a call that one interrupts has done nothing yet. */
static inline bool message_send(zmq_msg_t *m, void *socket) {
    while (zmq_msg_send(m, socket, ZMQ_DONTWAIT) < 0)
        if (errno != EINTR) return false;
    return true;
}
static inline bool message_take(zmq_msg_t *m, void *socket) {
    while (zmq_msg_recv(m, socket, ZMQ_DONTWAIT) < 0)
        if (errno != EINTR) return false;
    return true;
}
static inline bool part_send(void *socket, const void *data, size_t size, int flags) {
    while (zmq_send(socket, data, size, flags | ZMQ_DONTWAIT) < 0)
        if (errno != EINTR) return false;
    return true;
}
static inline bool has_room(void *socket) {
    int events = 0;
    size_t size = sizeof events;
    while (zmq_getsockopt(socket, ZMQ_EVENTS, &events, &size))
        if (errno != EINTR) return false;
    return events & ZMQ_POLLOUT;
}

/* ---- sleep.c ---- */

/* Until then (0: only a look), or something is pending, or a message has come where `inputs`. */
void sockets_sleep(struct sockets *s, bool inputs, int64_t until);
/* Parts of it. A thread among threads notes each sleep and its processor; from these follows whether it spins first. */
void sockets_note_pace(struct sockets *s, int64_t now, int cpu);
bool sockets_may_spin(const struct sockets *s, int64_t now);
void sockets_wake(struct sockets *s); /* from another thread, one at a time: something is pending */
/* inbox: an endpoint within the process to which the inbox is bound. */
qrt_status waker_open(struct sockets *s, const char *inbox, struct error *e);
void waker_close(struct sockets *s);
/* What receiving does about an inbox that is slept in: the next message, if it is there already; did it come from the waker; how
 * many a burst takes, and how many the last one took. */
bool sockets_next(struct sockets *s, zmq_msg_t *m);
bool sockets_woken(struct sockets *s, zmq_msg_t *m);
size_t sockets_burst_limit(struct sockets *s);
void sockets_burst_was(struct sockets *s, size_t count);
