/* Operations that may block: those of machine/coordination.h. This file says which request follows an answer; answers.c
 * sends it, and finds the node.
 *
 *   wait:  WAIT --parked--> WAIT ...
 *   lock:  QUEUE --parked--> QUEUE ... --its turn--> LOCK --granted late--> RENEW
 *            ^-------------------held------------------'
 *
 * A request without a holder does not use the queue. Then the client begins with LOCK, and waits with WAIT_FREE.
 *
 * A parked request is sent again every few retry_ns. That needs a confirmed read, so the client leaves a node that is
 * down or cut off as it does with any other request.
 *
 * At its timeout, a client whose LOCK is in flight still waits for the answer, for up to ten times retry_ns. */
#pragma once

#include "client/holds.h"

struct blocking {      /* of one operation; plain data */
    uint8_t kind;      /* enum coordination_kind; 0: it is an ordinary operation */
    uint8_t renewals;  /* of a lock that was granted late */
    bool once;         /* it ends where it would wait */
    bool queues;       /* it takes a lock through the leader's queue */
    bool released;     /* another client has released the lock that it renews */
    bool doubtful;     /* a try may have been executed before the nodes dropped its session */
    int64_t period_ns; /* after which a parked request is sent again */
    int64_t parked;    /* when a node last said that it must wait; INT64_MIN: never */
    int64_t sent;      /* no copy of the current request has left before this time */
    uint64_t after;    /* of any operation: history.committed when it began */
    char token[24];    /* the answer to a lock */
};

struct blocking_place { /* the client's parts that such an operation works with */
    struct client_io *io;
    struct buffer *request;
    struct holds *holds;
};

enum blocking_turn {
    BLOCKING_ENDS,   /* the reply is the operation's answer */
    BLOCKING_SLEEPS, /* send the request again after period_ns */
    BLOCKING_ASKS,   /* send it again now */
    BLOCKING_SENDS,  /* the request is a new one */
};

/* Turns the submitted request into the first that is sent. recorded: set to what the history records. limit_ns: the
 * operation's time, which the request may replace; INT64_MAX: no limit. */
void blocking_begin(struct blocking *b, struct blocking_place p, int64_t retry_ns, struct command *recorded,
                    int64_t *limit_ns);
uint8_t blocking_operation(const struct buffer *request); /* the enum client_operation that carries it */
/* May change the request and the reply. */
enum blocking_turn blocking_hear(struct blocking *b, struct blocking_place p, struct wire_client_reply *reply);
/* The operation's time is over. True: it goes on for *more_ns, as the request under way may have taken the lock. */
bool blocking_overruns(struct blocking *b, const struct buffer *request, int64_t now, int64_t *more_ns);
/* Whether the operation is of this kind and about this token. */
bool blocking_is(const struct blocking *b, const struct buffer *request, uint8_t kind, uint64_t token);
/* The operation's time is over. True: it was still told to wait, and *reply says so; else the nodes are at fault. */
bool blocking_gives_up(const struct blocking *b, int64_t now, struct wire_client_reply *reply);
/* An operation that queues has failed. False: there is nothing to undo. Otherwise *undo gives back its place in the
 * queue, or the lock that it has; undo->rest points into the request. */
bool blocking_undo(const struct buffer *request, struct coordination *undo);
/* Whether it may end at any time, as it leaves nothing that lasts. */
static inline bool blocking_may_end(const struct blocking *b) {
    return coordination_waits(b->kind) || b->kind == COORDINATION_LOCK;
}
/* The time until a parked request is sent again: at most its period. */
int64_t blocking_pause(const struct blocking *b, const struct client_io *io);
