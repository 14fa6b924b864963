/* Nodes started by hand, from inside the live runtime: in a node's process, and in a client of such nodes.
 *
 *   client's process                                    node's process
 *  +---------------------------+                       +-----------------------------------------------+
 *  | handle's thread           |                       | main thread: signals, requests, trace         |
 *  |   | orders                |                       |   ^ requests        | replies (ORDER_CALL)    |
 *  | clients' thread: actors,  |-- DEALER -> ROUTER ---|-- node's thread: host, routes of its clients  |
 *  |   statuses of the nodes   |<-- by routing id -----|                                               |
 *  +---------------------------+                       +-----------------------------------------------+
 *
 * Nodes talk to each other as the processes of an owner's cluster do. Clients have no endpoint: a node answers over the
 * connection on which the request came. Inside the node, each client has a node-local id (its alias), so two clients
 * are never confused, whatever ids they chose.
 *
 * Two kinds of message share the connections: protocol frames, and control messages. A control message is JSON after an
 * envelope of kind DEPLOY_CONTROL: {"number": 7, "ask": "status"} and {"number": 7, "status": 0, ...}. Control messages
 * never reach a protocol. */
#pragma once

#include <jansson.h>

#include "deploy/aliases.h"
#include "deploy/config.h"
#include "deploy/leave.h"
#include "deploy/live/copy.h"
#include "runtime/live/hosting.h"

#define DEPLOY_CONTROL 0x4c525443u
#define DEPLOY_CONTROL_MAX 65536 /* bytes of a request */
/* The most queued requests, and messages while paused (up to LIVE_DELAYED_BYTES). More are dropped and counted. */
#define DEPLOY_WAITING_MAX 256
#define DEPLOY_POLL "{\"number\":0,\"ask\":\"status\"" /* how every status poll begins */

struct connection_to { /* a client or a peer, as the inbox knows it */
    struct bytes route;
    int fd;
};

struct request { /* a request to the process, passed from the node's thread to the main thread */
    struct request *next;
    uint16_t node; /* the sending node; 0: a client */
    uint8_t route[256];
    size_t route_size;
    int fd; /* the connection's */
    uint8_t role;
    char name[DEPLOY_NAME_MAX];
    struct buffer text;
    struct buffer bytes; /* what the answer carries after its JSON and a zero byte */
};

enum lane { LANE_PEERS, LANE_QUESTIONS, LANE_POLLS, LANES }; /* inbox.c */

struct request_queue {
    struct request *first, *last;
    size_t count;
};

struct deploy_sessions {                  /* sessions.h */
    uint32_t wanted[FAULT_NODES_MAX + 1]; /* by each node's cluster file; 0: not reported */
    atomic_uint now;                      /* the current limit; 0: not read yet */
    uint32_t said;                        /* the pending limit that has been logged */
};

/* The log indices that each node reports about its machine. */
enum { SKIPS_HALTED = 0, SKIPS_APPLIED = 1, SKIPS_ANSWERED = 2, SKIPS_INDICES = 3 };
enum { SKIPS_TERMS = 64 }; /* a node remembers the leaders of so many terms */

struct deploy_skips {                           /* skips.h */
    atomic_uint_fast64_t own[SKIPS_INDICES];    /* written by the node's thread */
    atomic_uint_fast64_t view;                  /* likewise: see view_of in skips.c */
    atomic_uint_fast64_t doubted;               /* likewise: see struct skipping */
    atomic_bool answerers[FAULT_NODES_MAX + 1]; /* likewise, by place: see find_answerers */
    uint64_t command;                           /* the command at which this node's machine is halted */
    int64_t since, next;                        /* since when; the earliest time for the next action */
    uint64_t others[FAULT_NODES_MAX + 1][SKIPS_INDICES];
    /* Used only by the node's thread. */
    bool recovered; /* at the last look, the node had all entries of its earlier starts */
    struct {
        uint64_t term;
        uint16_t leader;
    } seen[SKIPS_TERMS];
};

enum upgrade_state { UPGRADE_UNKNOWN = 0, UPGRADE_WAITS = 1, UPGRADE_DONE = 2 };

/* What a member is ready for. Each includes the ones before it. These numbers are sent. */
enum upgrade_offer {
    OFFER_NOTHING = 0,
    OFFER_VERSION = 1, /* it runs this node's version */
    OFFER_EXACT = 2,   /* its machine has exact snapshots */
    OFFER_UNSAVED = 3, /* it has no snapshot yet */
};

struct deploy_upgrade {                  /* upgrade.h */
    atomic_int state;                    /* enum upgrade_state; written by the node's thread */
    int was;                             /* the state when the main thread last checked */
    int told;                            /* this node's offer then */
    bool empty;                          /* it started without a log */
    uint8_t offers[FAULT_NODES_MAX + 1]; /* enum upgrade_offer */
    atomic_int agreed;                   /* the least of them; the leader takes it when it proposes */
    atomic_bool saved;                   /* this node has a snapshot */
    bool exact;                          /* the log has said ADDRESSES_EXACT; used only by the node's thread */
    uint64_t term, inherited;            /* when it last became leader, and its last entry then; the same thread */
    char began[MACHINE_NAME_MAX];        /* the machine that the log began with; set before the node starts */
};

struct deploy_locks {        /* locks.h */
    uint64_t term;           /* in which lock_gate_look has last proposed an epoch */
    uint64_t led, inherited; /* a term in which this node leads, and an index after the entries of earlier leaders */
    uint64_t life;           /* of the cluster: see struct standing */
};

struct deploy {
    uint16_t self;
    struct deploy_config *config; /* replaced by a reload on the main thread; other threads must hold `mutex` */
    os_mutex mutex;
    int wake;
    struct request_queue lanes[LANES];
    struct error death; /* why the node's thread has no sockets any more */
    int64_t stops;      /* when to stop, after an admin's request; 0: not requested */
    struct leave leave;
    struct join *join;     /* join.h */
    struct verify *verify; /* verify.h; NULL if the protocol does not promise identical replicas */
    struct deploy_sessions sessions;
    struct deploy_skips skips;
    struct deploy_upgrade upgrade;
    struct deploy_locks locks;
    struct members *members;           /* members.h */
    struct vouchers *vouchers;         /* vouchers.h */
    char voucher_key[DEPLOY_KEY_TEXT]; /* the public key that admits a voucher's holder; constant */
    char unapplied[UNAPPLIED_MAX];     /* what the cluster file says in vain, for the status */
    bool file_refused;                 /* it has an error */
    struct copy copy;
    char injected[INJECTED_MAX]; /* injected.c: the active faults, as text */
    bool more;                   /* a plan has more faults to come */
    atomic_int_fast64_t struck;  /* when a fault crashed or paused the node, or 0 */
    atomic_uchar disk;           /* what the crash has left of its disk: qrt_disk_fate */
    /* Used only by the node's thread. */
    struct aliases aliases;
    uint32_t incarnation; /* of the host, at the last request */
    int64_t polled;       /* when the last poll arrived */
    struct parked *parked, *parked_last;
    size_t parked_count, parked_bytes;
    int64_t awake, told_busy; /* busy.h: the last wake-up; the earliest time for the next warning */
    int64_t keeps;            /* when to check the folder next */
    bool keeps_badly;         /* the last attempt to restore deleted files failed */
};

static inline struct deploy *deploy_of(const struct live *l) {
    return l->own;
}

/* peers.c: copies addresses and keys to the net. A removed node gets no address. One that only the file lists does,
 * because it may know a later roster. */
void deploy_take_peers(struct live *l, const struct deploy_config *c);
/* On the sockets' thread: connects to the config's members, and reconnects if an address or a key has changed. */
qrt_status deploy_connect(struct actor *a, const struct deploy_config *c, struct error *e);
bool deploy_key_known(const struct deploy_config *c, const char *key); /* a node or a client has that public key */
/* Makes `new` the node's config, and takes ownership of it. */
void deploy_take(struct live *l, struct deploy_config *new);
/* From the main thread: has the node's thread run `call`. */
void deploy_call(struct live *l, void (*call)(struct actor *a, struct order *o));
/* The same with any order. Waits for its result, and frees its data. */
qrt_status deploy_order(struct live *l, struct order *o, struct error *e);
/* The same with a cluster change (enum change), which the protocol may refuse. Waits until it has accepted or
 * refused. */
qrt_status deploy_wish(struct live *l, uint8_t what, struct error *e);

/* inbox.c: control messages for the main thread */
enum lane inbox_lane(uint16_t node, struct bytes text);
bool inbox_add(struct live *l, struct request *r); /* takes ownership of the request; false: its lane is full */
void inbox_serve(struct live *l);
void inbox_free(struct deploy *h);
void request_free(struct request *r);

/* access.c: access control */
void deploy_unpark(struct deploy *h); /* drops the parked messages */
/* Callbacks of struct net and struct hosting. User-Id is the key, then "3" for node 3 or "=alice" for a client. */
bool deploy_knows(struct net *n, const char *public_key, char user[USER_TEXT]);
size_t deploy_arrivals(struct actor *a, void (*each)(void *self, const struct arrival *arrival), void *self);
bool deploy_park(struct live_node *n); /* while paused: accepts control requests, queues all else in order */

/* outgoing.c: answers */
uint64_t outgoing_backlog(const struct live *l, int fd); /* bytes that libzmq has not sent yet */
/* Builds the message and returns the address of its body. NULL: out of memory, or the connection's backlog is full. */
uint8_t *outgoing_pack(struct live *l, int fd, zmq_msg_t *m, const struct envelope *head, struct bytes body);
bool outgoing_route(struct actor *a, struct bytes route, zmq_msg_t *m); /* takes m; false: the client is gone */
bool outgoing_send(struct actor *a, const struct connection_to *c, const struct envelope *head, struct bytes body);
void deploy_answer(struct actor *a, struct order *o); /* ORDER_CALL: int fd, u8 size, route, text */

/* control.c: what clients may ask of the process */
char *control_answer(struct live *l, struct request *r); /* the caller frees it; NULL: the request is malformed */
void control_reply(struct live *l, const struct request *r, const char *text);
void deploy_reply_to(struct live *l, const struct request *r, const json_t *answer);

/* injected.c: the faults that operators have injected */
void injected_order(struct live *l, uint16_t node, struct order *o); /* `order` of struct hosting */
void injected_tick(struct live *l, const struct node_view *v);       /* logs changes */
void injected_show(const struct live *l, struct node_view *v);       /* call after those that set why_down */

#define DEPLOY_ASK_NS INT64_C(3000000000) /* how long a client waits for the answer to a question */
/* client.c: asks a node, taking ownership of the question. The caller releases the answer. NULL: e says why. */
json_t *deploy_asked(struct live *l, uint16_t node, json_t *question, struct error *e);
struct bytes deploy_brought(struct live *l); /* the bytes after the JSON; valid until the next question */
/* The parts of deploy_asked, for a caller that waits in slices. question_end and question_drop free the question. */
struct open_question *question_send(struct live *l, uint16_t node, json_t *question, struct error *e);
/* Other threads get their turns meanwhile. False: the answer may still come, as it may while its node is held up. */
bool question_await(struct open_question *q, int64_t most_ns);
json_t *question_end(struct open_question *q, struct error *e);
void question_drop(struct open_question *q);
bool deploy_is_held_up(struct live *l, uint16_t node); /* it is connected, but sends no status */
struct taking;
struct taking **deploy_taking(struct live *l); /* points to the backup in progress, or to NULL */
/* Sends a control message to a node. False: there is no connection, or its queue is full. */
bool control_send(struct actor *a, uint16_t from, uint16_t node, const char *text, size_t size);
