/* What all sockets of a process share: ZeroMQ's context, the peers, and counters of incoming connections. */
#pragma once

#include <stdatomic.h>

#include "base/os/live/system.h"
#include "base/stopwatch.h"
#include "base/table_limit.h"
#include "base/thread.h"
#include "runtime/live/net/board.h"
#include "runtime/live/net/limits.h"
#include "runtime/options.h"

#define NEVER INT64_MAX
#define KEY_TEXT 41         /* a CURVE key in Z85, with its terminating zero */
#define USER_TEXT 128       /* a key's identity, as ZAP's User-Id */
#define ENDPOINT_MAX 128    /* "tcp://127.0.0.1:65535", "ipc:///..." */
#define LIVE_HIGH_WATER 256 /* messages, on each side of a link between nodes by hand */

/* Addresses and keys, if nodes are processes. [0] is the owner, with all clients. A process has only its own secret
 * key. */
struct peers {
    bool curve;
    char endpoints[FAULT_NODES_MAX + 1][ENDPOINT_MAX];
    char public_keys[FAULT_NODES_MAX + 1][KEY_TEXT];
    char secret_key[KEY_TEXT];
};

struct net {
    uint16_t nodes;         /* places, each with an address, a key and sockets */
    _Atomic uint16_t there; /* how many of them have started; the others are spares */
    uint64_t cluster_id;
    int64_t epoch; /* of net_now */
    void *context; /* ZeroMQ's */
    struct peers peers;
    struct board *board; /* NULL: nodes by hand */
    bool apart;          /* each node is a process: ipc, tcp; else they are threads, and trusted */
    bool spread;         /* over several hosts */
    bool answers;        /* the inbox also sends: answers to clients, on their own connections */
    bool hears;          /* the outgoing sockets also receive: in a client, the nodes' answers */
    /* Looks up a key and writes its User-Id. If NULL, the User-Id is a node's number, or 0 for the owner's clients. Any
     * thread may call it. */
    bool (*knows)(struct net *n, const char *public_key, char user[USER_TEXT]);
    void (*stands)(struct net *n, uint16_t peer,
                   uint8_t state);            /* called when a peer's enum reach_state changes; may be NULL */
    struct sockets *all[FAULT_NODES_MAX + 1]; /* of this process, by id */
    atomic_int cpus[FAULT_NODES_MAX + 1]; /* each thread's processor; kept apart from fields that change every burst */
    struct auth *auth;                    /* of the one inbox that others may connect to; NULL for threads */
    atomic_uint_fast64_t refused;         /* unauthenticated connections */
    atomic_uint_fast64_t shut;            /* connections closed for holding too much memory */
    atomic_uint_fast64_t unaccepted;      /* connections that the system failed to accept */
    atomic_uint_fast64_t *owed;           /* bytes of unsent answers, by descriptor; NULL: not counted */
    atomic_uint_fast64_t limited[NET_LIMIT_COUNT]; /* how often each limit was met */
    atomic_uint_fast64_t keyless;                  /* the part of `refused` that no limit explains */
    uint32_t tables;                               /* see base/table_limit.h */
};

static inline void net_limit_met(struct net *n, enum net_limit limit) {
    atomic_fetch_add(&n->limited[limit], 1);
}

static inline void net_key_refused(struct net *n) {
    atomic_fetch_add(&n->keyless, 1);
    atomic_fetch_add(&n->refused, 1);
}

static inline int64_t net_now(const struct net *n) { /* ns since the start */
    return stopwatch_sleepless_ns() - n->epoch;
}
/* Converts that time to a deadline for os_wait_until. */
static inline int64_t net_deadline(const struct net *n, int64_t time) {
    int64_t at = stopwatch_ns() + (time - net_now(n));
    return at < 0 ? 0 : at;
}
void net_init(struct net *n, const struct cluster_options *o, int64_t epoch);
/* Creates the context, with room for that many sockets. */
qrt_status net_open(struct net *n, int sockets, struct error *e);
/* ports.c: listens on 127.0.0.1, at that port or, with 0, at any free port. *got: the port. Returns the descriptor, or -1 with
 * errno set. */
int net_listen(uint16_t port, uint16_t *got);
#define NET_BACKLOG 128
/* A pair of keys for each node, [0] for the clients. */
qrt_status net_keys(struct peers *p, uint16_t nodes, char (*secrets)[KEY_TEXT], struct error *e);
