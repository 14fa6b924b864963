/* An actor, the common part of every live thread. */
#pragma once

#include "base/alarms.h"
#include "base/array.h"
#include "runtime/live/delays.h"
#include "runtime/live/journal.h"
#include "runtime/live/net/socket.h"
#include "runtime/live/orders.h"

/* Frames from this size on are not copied; smaller ones are faster with a copy (bench large). */
#define LIVE_LARGE 16384

struct actor {
    struct sockets sockets; /* must be first: see actor_receive */
    struct live *live;
    uint16_t id; /* node; 0: the clients */
    os_thread thread;
    bool running, quit;
    struct orders orders;
    struct journal journal;
    struct trace trace; /* keeps nothing; its sink is the journal */
    int64_t time;       /* of the current input */
    struct alarms alarms;
    struct heap ringing; /* of alarms */
    struct delays outgoing, incoming;
    atomic_bool *urged;           /* of a process: its owner has sent an order that goes before any input */
    int64_t settling, settles_at; /* the crash that it settles next (net/board.h), and when */
    struct runtime_counts counts;
    uint64_t drops[8]; /* by qrt_drop */
    uint64_t departed; /* frames given to ZeroMQ, or delayed for later */
};

/* clock, ring: for its journal; NULL if the node is a thread. wake: see sockets_init. */
qrt_status actor_init(struct actor *a, struct live *l, uint16_t id, struct journal_clock *clock, struct ring *ring,
                      int wake, struct error *e);
void actor_free(struct actor *a);
/* Sets the receiver of the actor's events of these kinds. If the journal needs all events, the receiver gets all kinds
 * and must pass them on. NULL: only the journal receives events. */
void actor_sink(struct actor *a, uint64_t kinds, void (*event)(void *, const qrt_event *, uint64_t), void *context);
/* Sends through the fault engine. Call it within an open input. The frame, or its corrupted version, is copied. */
void actor_send(struct actor *a, uint16_t from, uint16_t to, const uint8_t *frame, uint32_t size);
/* The same without a copy. The frame follows OUTBOX_ROOM bytes, which are written here. The caller keeps its reference.
 * The bytes must not change afterwards: libzmq holds references too, and releases them on its own threads. */
void actor_send_large(struct actor *a, uint16_t from, uint16_t to, struct blob *large);
void actor_drop(struct actor *a, uint16_t from, uint16_t to, uint8_t why, uint64_t id);
void actor_hasten(struct actor *a, struct order *); /* see trips_hasten; also for ORDER_CALL */
void actor_depart(struct actor *a);                 /* sends the delayed frames whose time has come */
/* Calls `each` with up to LIVE_BURST arrivals, and returns their count. An arrival that its sender had no right to send
 * is rejected and traced. This serves hostings in which all arrivals come through the inbox (hosting.h). */
size_t actor_receive(struct actor *a, void (*each)(void *self, const struct arrival *arrival), void *self);
/* After a burst: settles the crashes of other processes. Returns when to call it next. */
int64_t actor_settle(struct actor *a);
/* Counts and traces a message that its key had no right to send. sender 0: unknown. */
void actor_reject(struct actor *a, uint16_t sender);
/* Sleeps until `until` (0: only polls), an order, an alarm, a departure or, if `inputs` is set, an arrival. */
void actor_sleep(struct actor *a, bool inputs, int64_t until);
bool live_cut(struct live *l, uint16_t from, uint16_t to);
