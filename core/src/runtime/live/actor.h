/* What every live thread is made of. */
#pragma once

#include "base/alarms.h"
#include "runtime/link.h"
#include "runtime/live/journal.h"
#include "runtime/live/net/socket.h"
#include "runtime/live/orders.h"

#define LIVE_LARGE 16384 /* bytes from which on a frame is sent without a copy: smaller ones lose by it (bench large) */
#define LIVE_DELAYED_BYTES (32u << 20) /* of the messages that a fault delays */

struct delayed {
    uint16_t peer;
    uint32_t next_free;
    struct blob *message; /* envelope and frame */
};

struct actor {
    struct sockets sockets; /* the first: see actor_receive */
    struct live *live;
    uint16_t id; /* node; 0: the clients */
    pthread_t thread;
    bool running, quit;
    struct orders orders;
    struct journal journal;
    struct trace trace; /* keeps nothing; its sink is the journal */
    int64_t time;       /* of the input under way */
    struct alarms alarms;
    struct heap ringing;    /* of alarms */
    struct heap departures; /* of delayed frames */
    struct delayed *delayed;
    uint64_t delayed_bytes;
    uint32_t delayed_count, delayed_free;
    size_t delayed_capacity;
    struct link *links;
    size_t link_count, link_capacity;
    struct runtime_counts counts;
    uint64_t drops[8]; /* by qrt_drop */
    uint64_t departed; /* frames given to ZeroMQ, or delayed to be */
};

/* clock, ring: of its journal; NULL for a thread's. wake: see sockets_init. */
qrt_status actor_init(struct actor *a, struct live *l, uint16_t id, struct journal_clock *clock, struct ring *ring,
                      int wake, struct error *e);
void actor_free(struct actor *a);
/* Who hears its events of these kinds; of all kinds where the journal wants them, which they are then passed on to. NULL: nobody
 * but the journal. */
void actor_sink(struct actor *a, uint64_t kinds, void (*event)(void *, const qrt_event *, uint64_t), void *context);
/* Sends through the fault engine; within an open input. The frame is copied, or what changed of it. */
void actor_send(struct actor *a, uint16_t from, uint16_t to, const uint8_t *frame, uint32_t size);
/* The same without a copy. The frame lies behind OUTBOX_ROOM bytes, which are written here; the caller keeps its reference,
 * and nobody changes the bytes any more: libzmq has references too, and lets go of them on its own threads. */
void actor_send_large(struct actor *a, uint16_t from, uint16_t to, struct blob *large);
void actor_drop(struct actor *a, uint16_t from, uint16_t to, uint8_t why, uint64_t id);
void actor_depart(struct actor *a); /* sends the delayed frames whose time has come */
/* Calls `each` with up to LIVE_BURST arrivals; returns how many there were. An arrival that its sender had no right to
 * send is rejected and traced. Where all of them come by the inbox: hosting.h. */
size_t actor_receive(struct actor *a, void (*each)(void *self, const struct arrival *arrival), void *self);
/* Counts and traces what came from a key that had no right to send it. sender 0: nobody knows. */
void actor_reject(struct actor *a, uint16_t sender);
/* Until then (0: only a look), an order, an alarm, a departure, or an arrival where `inputs`. */
void actor_sleep(struct actor *a, bool inputs, int64_t until);
bool live_cut(struct live *l, uint16_t from, uint16_t to);
