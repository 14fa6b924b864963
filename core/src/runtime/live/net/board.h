/* What the actors of one host know of each other. Processes share it as memory; nodes by hand have none.
 *
 * A link's messages have positions, which count its bytes. The sender writes how far it has sent, and the receiver how
 * far it has taken. The difference limits the link, wherever its messages wait: in libzmq or in the kernel. Each
 * envelope has its position, so messages that die with a process take no room once a later one has arrived. */
#pragma once

#include <stdatomic.h>

#include "runtime/options.h"

#define BOARD_LINK_BYTES (32u << 20) /* in flight on one link */
#define BOARD_MESSAGE_BYTES 128      /* what a message costs beside its own bytes */

struct board_place {                             /* of a node; [0]: of the clients */
    _Atomic uint32_t sent[FAULT_NODES_MAX + 1];  /* to each peer; positions are even, and wrap */
    _Atomic uint32_t taken[FAULT_NODES_MAX + 1]; /* from each peer */
    /* The rest is only for processes. */
    atomic_bool down;        /* from when its owner has seen it die, until it starts */
    _Atomic int64_t crashed; /* the time of its last crash */
    _Atomic int64_t settled; /* nothing more will arrive from the processes that had crashed by this time */
    atomic_uint handshakes;  /* of its incoming links */
    char apart[64];          /* every sender reads those, so they share no cache line with the next `sent` */
};

struct board {
    struct board_place of[FAULT_NODES_MAX + 1];
    _Atomic int64_t crashed; /* the latest of all nodes */
};

static inline bool position_is_after(uint32_t one, uint32_t other) {
    return (int32_t)(one - other) > 0;
}

/* Whether the message died with its receiver. The owner has recorded that (runtime/live/fates.h). */
static inline bool board_has_buried(const struct board *b, uint16_t to, int64_t sent) {
    int64_t crashed = atomic_load_explicit(&b->of[to].crashed, memory_order_relaxed);
    return crashed && sent <= crashed;
}

/* Before a process ends or stops: waits until its peers have taken what it has sent so far, for at most `patience` ns.
 * If a peer is busy or paused, libzmq uses that time to give the messages to the kernel. */
void board_await_taken(const struct board *b, uint16_t from, uint16_t nodes, int64_t patience);
