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
 * Nodes speak to each other as an owner's processes do. Clients have no endpoint: a node answers them over the connection
 * that their request came by. Inside the node such a connection's client has an id of the node's own (its alias), so that
 * no two clients are taken for one, whatever ids they gave themselves.
 *
 * Two kinds of message share the connections: frames, as everywhere, and control, JSON behind an envelope of kind
 * DEPLOY_CONTROL: {"number": 7, "ask": "status"} and {"number": 7, "status": 0, ...}. Control never reaches a protocol. */
#pragma once

#include <jansson.h>

#include "deploy/config.h"
#include "deploy/leave.h"
#include "deploy/live/copy.h"
#include "runtime/live/hosting.h"

#define DEPLOY_CONTROL 0x4c525443u
#define DEPLOY_CONTROL_MAX 65536 /* bytes of a request */
#define DEPLOY_WAITING_MAX \
    256 /* requests, and messages while paused (of LIVE_DELAYED_BYTES at most); more are dropped and counted */

struct request { /* of a client to the process: from the node's thread to the main one */
    struct request *next;
    uint16_t node; /* whose question or answer it is; 0: a client's */
    uint8_t route[256];
    size_t route_size;
    int fd; /* the connection's */
    uint8_t role;
    char name[DEPLOY_NAME_MAX];
    struct buffer text;
    struct buffer bytes; /* what the answer brings behind its JSON and a zero */
};

struct deploy_sessions {                  /* sessions.h */
    uint32_t wanted[FAULT_NODES_MAX + 1]; /* by the cluster file of each; 0: it has not said */
    atomic_uint now;                      /* how many there may be; 0: nobody has looked */
    uint32_t said;                        /* the log has told people that this is to come */
};

/* What each node tells the others of its machine, as indices of the log. */
enum { SKIPS_HALTED = 0, SKIPS_APPLIED = 1, SKIPS_ANSWERED = 2, SKIPS_INDICES = 3 };

struct deploy_skips {                        /* skips.h */
    atomic_uint_fast64_t own[SKIPS_INDICES]; /* the node's thread says so */
    uint64_t command;                        /* at which it stands still, */
    int64_t since, next;                     /* and since when; when something may be done about it again */
    struct {
        uint64_t at[SKIPS_INDICES];
        bool earlier; /* its release knows nothing of this */
    } others[FAULT_NODES_MAX + 1];
};

enum upgrade_state { UPGRADE_UNKNOWN = 0, UPGRADE_WAITS = 1, UPGRADE_DONE = 2 };

struct deploy_upgrade {              /* upgrade.h */
    atomic_int state;                /* enum upgrade_state: the node's thread says so */
    int was;                         /* the last time that the main thread looked */
    bool ready[FAULT_NODES_MAX + 1]; /* it runs this node's version */
};

struct deploy {
    uint16_t self;
    struct deploy_config *config; /* another one after a reload: with `mutex`, but for the main thread, which reloads */
    pthread_mutex_t mutex;
    int wake;
    struct request *requests, *last;
    size_t request_count;
    struct error death; /* why the node's thread has no sockets any more */
    int64_t stops;      /* when it ends, because an admin said so; 0: he did not */
    struct leave leave;
    struct join *join;     /* join.h */
    struct verify *verify; /* verify.h; NULL: its protocol does not promise that replicas are alike */
    struct deploy_sessions sessions;
    struct deploy_skips skips;
    struct deploy_upgrade upgrade;
    struct members *members; /* members.h */
    struct copy copy;
    char injected[INJECTED_MAX]; /* injected.c: what stands */
    bool more;                   /* and a plan has more to come */
    atomic_int_fast64_t struck;  /* when a fault has crashed or paused the node; 0: none has */
    atomic_uchar disk;           /* what the crash has left of its disk: qrt_disk_fate */
    /* The node's thread's own. */
    struct routes *routes;
    struct parked *parked, *parked_last;
    size_t parked_count, parked_bytes;
    int64_t awake, told_busy; /* busy.h: when it last was; when people may be told again */
    int64_t keeps;            /* when it looks at its folder next; */
    bool keeps_badly;         /* the last time it could not write again what somebody had removed */
};

static inline struct deploy *deploy_of(const struct live *l) {
    return l->own;
}

/* The sockets' thread: connects to whom the config has now, anew where an address or a key is another. */
qrt_status deploy_connect(struct actor *a, const struct deploy_config *c, struct error *e);
/* From now on that is the node's config; it owns it. */
void deploy_take(struct live *l, struct deploy_config *new);
/* The main thread: the node's is to do that. */
void deploy_call(struct live *l, void (*call)(struct actor *a, struct order *o));
/* The same with any order; waits for what has become of it, and frees its data. */
qrt_status deploy_order(struct live *l, struct order *o, struct error *e);
/* The same with a change of the cluster itself (enum change) that the protocol may refuse; waits until it has said so. */
qrt_status deploy_wish(struct live *l, uint8_t what, struct error *e);
/* Takes the request; false: too many wait, or it says nothing. Any thread. */
bool deploy_queue(struct deploy *h, struct request *r);
void request_free(struct request *r);

/* access.c: who may send what, and how answers go back */
struct routes *routes_new(void);
void deploy_unpark(struct deploy *h); /* forgets what waits */
/* As of struct net and struct hosting. User-Id is the key, then "3" for node 3 or "=alice" for a client. */
bool deploy_knows(struct net *n, const char *public_key, char user[USER_TEXT]);
size_t deploy_arrivals(struct actor *a, void (*each)(void *self, const struct arrival *arrival), void *self);
bool deploy_park(struct live_node *n); /* while paused: requests are taken, all else waits in order */
void deploy_reply(struct actor *a, const struct envelope *head, const uint8_t *frame, uint32_t size);
void deploy_answer(struct actor *a, struct order *o); /* ORDER_CALL: int fd, u8 size, route, text */

/* control.c: what clients may ask of the process */
void deploy_serve(struct live *l, struct request *r);
void deploy_reply_to(struct live *l, const struct request *r, const json_t *answer);

/* injected.c: the faults that people have injected */
void injected_order(struct live *l, uint16_t node, struct order *o); /* `order` of struct hosting */
void injected_tick(struct live *l, const struct node_view *v);       /* tells the log what is new */
void injected_show(const struct live *l, struct node_view *v);       /* behind all that say why the node is down */

/* client.c: an answer, to be released; NULL: e says why. Takes the question. */
json_t *deploy_asked(struct live *l, uint16_t node, json_t *question, struct error *e);
struct bytes deploy_brought(struct live *l); /* the bytes behind its JSON; until the next question */
struct taking;
struct taking **deploy_taking(struct live *l); /* the backup that is under way; NULL inside: none is */
/* To a node, over the connection to it. False: there is none, or it is full. */
bool control_send(struct actor *a, uint16_t from, uint16_t node, const char *text, size_t size);
