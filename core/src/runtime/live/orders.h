/* Orders: requests from other threads to an actor, carried out first in, first out. */
#pragma once

#include "base/os/os.h"
#include "client/client.h"

struct actor;

enum order_kind {
    ORDER_QUIT = 1,
    ORDER_CRASH = 2, /* detail: disk fate, guarded or not; effect >= 0: armed */
    ORDER_RESTART = 3,
    ORDER_PAUSE = 4,
    ORDER_RESUME = 5,
    ORDER_CLOCK = 6,     /* the faults have changed; to a process, data: new calls of the fault engine */
    ORDER_INSPECT = 7,   /* out: names and values, each ending in a zero byte */
    ORDER_PROPOSE = 8,   /* ticket, data, detail: ENTRY_REPAIR, or 0; waits while the node is paused */
    ORDER_CLIENT = 9,    /* client, workload, operations */
    ORDER_SUBMIT = 10,   /* client, detail: operation, data; ticket comes back */
    ORDER_STOP = 11,     /* the workloads' clients begin nothing new */
    ORDER_START = 12,    /* first start of a spare or a process; from a process, data: why it failed */
    ORDER_WITHDRAW = 13, /* client, ticket: ends the operation if nothing of it was sent */
    ORDER_CALL = 14,     /* calls `call` on the actor's thread */
    ORDER_CHANGE = 15,   /* data: struct wish; detail: for which shard, or 0; a refusal comes back as status and data */
    ORDER_HALT = 42,     /* detail 1: it takes no inputs, and keeps its sends, until detail 0 */
    ORDER_HOLDS = 41,    /* data: a question of node/holdings.h, then its answer */
    ORDER_LOAD = 40,     /* ticket, data: struct load_spec (load.h) */
};

/* An order is on the stack if its sender waits for it, and on the heap otherwise. */
struct order {
    struct order *next;
    uint8_t kind, detail;
    bool waited, done, guarded;
    bool brief; /* its sender does not wait for a process that is in a long step */
    uint16_t client;
    int32_t effect;
    int64_t time; /* of the event that caused it; its effects are later */
    int64_t offset;
    uint64_t number; /* between processes: the answer repeats it; 0: no answer is wanted */
    uint64_t ticket, operations;
    const struct client_job *job;
    void (*call)(struct actor *a, struct order *o);
    struct buffer data;
    qrt_status status;
};

struct orders { /* while the queue is not empty, the actor's sockets have `pending` set */
    os_mutex mutex;
    os_condition done;
    struct order *first, *last;
};

/* Thread-safe, among the threads of a process. order_give takes an order from the heap; order_wait returns when it was
 * carried out. */
void order_give(struct actor *a, struct order *o);
void order_wait(struct actor *a, struct order *o);
void actor_wake(struct actor *a); /* wakes the actor without an order */
/* Called by the actor's thread: the next order, to be finished with order_end; NULL if the queue is empty. */
struct order *order_take(struct actor *a);
void order_end(struct actor *a, struct order *o);
void order_free(struct order *o);
