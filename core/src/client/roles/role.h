/* The role of a client: which request it sends next, and what it learns from the answer. The actor does the rest for
 * all roles: it finds the node, resends, keeps the session and records the history.
 *
 *   role.c          the choice of a role; the manual role, which sends what its user submits
 *   load.c          draws the operations of a workload
 *   own_load.c      draws commands for a state machine of the user's own
 *   txn_workload.c  draws transactions
 *   prefixes.c      draws operations on prefixes, bound keys and transactions
 *   waiter.c        waits for the changes of a key
 *   locker.c        takes locks, and writes with their tokens
 *   versioned.c     a client of the versioned store, manual or with a workload
 *   mover.c         moves one slot to another shard
 *   resumer.c       ends the moves that an earlier cluster has left
 *   sweeper.c       ends the transactions of clients that are gone */
#pragma once

#include "client/holds.h"
#include "node/shard/layout.h"
#include "record/history/history.h"

/* What a role works with. The client owns it; it outlasts a job, so that the values of the next job are new too. */
struct role_state {
    uint16_t client; /* the client's number, without QRT_CLIENT */
    struct shards shards;
    struct client_job job;
    uint8_t preference; /* enum preference */

    /* The role's `begin` sets these, and its `ended` may change them. */
    int64_t timeout_ns; /* of an operation */
    int64_t retry_ns;   /* silence after which the client asks another node */
    int64_t think_ns;   /* the mean pause between operations */
    int64_t backoff_ns; /* see struct workload */
    bool adapts;        /* it may ask sooner, after a few of its round trips */
    bool resends;       /* false: only after a refusal, never after silence */
    bool sessionless;   /* the client opens no session before its first operation; with shards, never */
    bool stopped;       /* it begins no further operation */
    bool background;    /* the client counts as idle, so that no caller waits for it */

    int64_t now;         /* the client's clock, in `ended`, `extra` and `heard` */
    uint16_t group;      /* where a request without a slot goes; `next` sets it */
    uint64_t begun;      /* operations of this job */
    uint64_t written;    /* values drawn; each value contains this number */
    struct random draws; /* for the choice of operations */
    struct tree seen;    /* what the role remembers of answers */
    struct holds holds;  /* the locks that the client holds */
    void *own;           /* further state, of a role that has `clone`, `fingerprint` and `free` */
};

struct role_result { /* how an operation has ended */
    struct bytes request;
    enum history_outcome outcome;
    qrt_status status;
    bool answered; /* by a node; only then are data and index set */
    struct bytes data;
    uint64_t index;
    uint16_t group, leader;
    int64_t latency_ns;
};

struct role_extra {  /* a request beside the operation: it is sent once, without a session, and is in no history */
    uint64_t number; /* the role chooses it, and never uses it again */
    uint16_t group, node;
    uint8_t operation; /* enum client_operation */
};

struct role { /* any function may be NULL */
    void (*begin)(struct role_state *s);
    /* Replaces the last request by the next, and returns its enum client_operation. If the history is to record it,
     * draw->command says how. NULL: the client is manual. */
    uint8_t (*next)(struct role_state *s, struct workload_draw *draw, struct buffer *request);
    void (*ended)(struct role_state *s, const struct role_result *r);
    void (*silent)(struct role_state *s); /* retry_ns has passed without an answer */
    /* Writes an extra request; false: it has no more now. The client asks before it sends an operation's request, and
     * after each call of `heard`, which takes a successful answer to such a request. */
    bool (*extra)(struct role_state *s, struct role_extra *x, struct buffer *request);
    void (*heard)(struct role_state *s, uint64_t number, struct bytes data);

    void *(*clone)(const void *own);
    uint64_t (*fingerprint)(const void *own);
    void (*free)(void *own);

    /* Only for a store whose requests are not commands of a state machine. They travel as opaque proposals, and the
     * history records what these two functions make of a request and of its answer. */
    struct command (*command_of)(struct bytes request);
    struct bytes (*result_of)(struct bytes answer, qrt_status *status);

    bool checks_answers; /* an answer that no built-in machine gives is rejected as corrupt */
    bool unstoppable;    /* client_stop has no effect */
};

extern const struct role role_manual, role_load, role_own_load, role_txn_workload, role_versioned_manual,
    role_versioned_load, role_mover, role_resumer, role_sweeper, role_waiter, role_locker, role_prefixes;

/* job NULL: a manual client. versioned: the cluster is a versioned store. */
const struct role *role_for(const struct client_job *job, bool versioned);
/* The `begin` of every role with a workload: it takes the times from there. */
void role_load_begin(struct role_state *s);

/* The locks of a workload with a ttl: their number, and their names. */
#define LOCKER_NAME_MAX 16
static inline uint32_t locker_locks(const struct workload *w) {
    return 1 + w->clients / 3;
}
size_t locker_name(uint32_t number, char name[LOCKER_NAME_MAX]);
