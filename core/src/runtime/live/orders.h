/* What an actor is told to do by other threads, in the order in which they said it. */
#pragma once

#include <pthread.h>

#include "client/client.h"

struct actor;

enum order_kind {
    ORDER_QUIT = 1,
    ORDER_CRASH = 2, /* detail: disk fate, guarded or not; effect >= 0: armed */
    ORDER_RESTART = 3,
    ORDER_PAUSE = 4,
    ORDER_RESUME = 5,
    ORDER_CLOCK = 6,   /* offset, drift; to a process, data: what the fault engine was told since */
    ORDER_INSPECT = 7, /* out: names and values, each with its end */
    ORDER_PROPOSE = 8, /* ticket, data, detail: ENTRY_REPAIR, or 0; waits while the node is paused */
    ORDER_CLIENT = 9,  /* client, workload, operations */
    ORDER_SUBMIT = 10, /* client, detail: operation, data; ticket comes back */
    ORDER_STOP = 11,   /* the workloads' clients begin nothing new */
    ORDER_START = 12,  /* a spare begins its first life, a process its only one; of a process, data: why it could not */
    ORDER_WITHDRAW = 13, /* client, ticket: ends the operation if nothing of it was sent */
    ORDER_CALL = 14,     /* calls `call` on the actor's thread */
    ORDER_CHANGE = 15,   /* data: struct wish; detail: for which shard, or 0; a refusal comes back as status and data */
    ORDER_HOLDS = 41,    /* data: a question of node/holdings.h, then its answer */
    ORDER_LOAD = 40,     /* ticket, data: struct load_spec (load.h) */
};

/* On the stack of a thread that waits for it, or on the heap of one that does not. */
struct order {
    struct order *next;
    uint8_t kind, detail;
    bool waited, done, guarded;
    uint16_t client;
    int32_t effect;
    int64_t time; /* of the event that caused it: what it does is later */
    int64_t offset;
    double drift;
    uint64_t number; /* between processes: the answer repeats it; 0: none is wanted */
    uint64_t ticket, operations;
    const struct client_job *job;
    void (*call)(struct actor *a, struct order *o);
    struct buffer data;
    qrt_status status;
};

struct orders { /* while there are some, the actor's sockets have something pending */
    pthread_mutex_t mutex;
    pthread_cond_t done;
    struct order *first, *last;
};

/* Thread-safe, among the threads of a process. order_give takes an order from the heap; order_wait returns when it was carried out. */
void order_give(struct actor *a, struct order *o);
void order_wait(struct actor *a, struct order *o);
void actor_wake(struct actor *a); /* no order, but the same waking */
/* By the actor's thread: the next, to be ended; NULL: there is none. */
struct order *order_take(struct actor *a);
void order_end(struct actor *a, struct order *o);
void order_free(struct order *o);
