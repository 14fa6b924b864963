/* Nodes started by hand, on any host: their configuration from the cluster file, and the calls that run a node's
 * process or a client. file.c reads the file. The calls that need a network are in deploy/live/, and are absent from
 * builds without it. */
#pragma once

#include "fault/plan.h"
#include "option/option.h"
#include "protocol/places.h"
#include "runtime/fixed_options.h"

#define DEPLOY_NAME_MAX 64
#define DEPLOY_KEY_TEXT 41 /* a CURVE key in Z85, with its terminating zero */
#define DEPLOY_ENDPOINT_MAX 128
#define IPC_PATH_MAX 107 /* bytes, on Linux */
#define DEPLOY_CLIENTS_MAX 256

/* Each role includes the rights of the roles before it. */
enum deploy_role {
    DEPLOY_READ = 1,  /* get, status, trace */
    DEPLOY_WRITE = 2, /* put, append, cas, propose, ... */
    DEPLOY_ADMIN = 3, /* fault, stop */
};

enum deploy_begin {
    DEPLOY_RECOVER = 0, /* from the data folder, which must have been formatted */
    DEPLOY_LOST = 1,    /* its data is gone: it catches up from the others before it votes */
};

/* The most members at one time, in clusters whose members can change. Node numbers are never reused, so once all places
 * have been used, a new node takes the place of a removed node (protocol/places.h). Internally nodes are identified by
 * place: `self` is a place, and so is every array index. Users and other processes see node numbers. */
#define DEPLOY_PLACES 64

enum deploy_part {
    DEPLOY_UNKNOWN = 0,
    DEPLOY_VOTER = 1,
    DEPLOY_LEARNER = 2, /* it gets all data, and does not vote yet */
    DEPLOY_REMOVED = 3, /* permanently */
};

struct deploy_node {
    uint16_t node;                      /* its number; 0: the place was never used */
    char endpoint[DEPLOY_ENDPOINT_MAX]; /* where other nodes reach it */
    char bind[DEPLOY_ENDPOINT_MAX];     /* where it listens */
    char public_key[DEPLOY_KEY_TEXT];
    uint8_t part;  /* enum deploy_part */
    bool added;    /* the file marks it as added: it is not a founder */
    unsigned line; /* of its table */
};

/* The members according to the cluster's log, with the addresses of those that were added later; indexed by place. */
struct roster {
    uint64_t since; /* the log entry that defines it; 0: it comes from the cluster file */
    struct deploy_node nodes[DEPLOY_PLACES + 1];
};

struct deploy_client {
    char name[DEPLOY_NAME_MAX];
    char public_key[DEPLOY_KEY_TEXT];
    uint8_t role;
};

struct deploy_config {
    char cluster[DEPLOY_NAME_MAX];
    uint64_t cluster_id; /* from its name */
    bool curve;          /* there are keys; without them, any connection may do everything */
    bool insecure;       /* the user allows TCP without keys */
    uint16_t node_count; /* the founders are nodes 1 to node_count */
    uint16_t last;       /* the highest occupied place */
    struct deploy_node nodes[FAULT_NODES_MAX + 1];
    /* Another node that has this node's place in the roster, before this node was added or after it was removed;
     * other.node 0: there is no such node. */
    struct deploy_node other;
    uint64_t since; /* `since` of the roster that was merged in */
    size_t client_count;
    struct deploy_client clients[DEPLOY_CLIENTS_MAX];
    char data[OPTION_TEXT_MAX]; /* absolute; node 2 has data/n2 */
    struct fixed_options terms;
    /* The identity of this process. */
    uint16_t self;              /* a node; 0: a client */
    char name[DEPLOY_NAME_MAX]; /* the client's */
    char public_key[DEPLOY_KEY_TEXT], secret_key[DEPLOY_KEY_TEXT];
    uint8_t begin;
    bool upgrades; /* the user's machine can migrate the data of earlier versions */
};

static inline const char *deploy_role_name(uint8_t role) {
    static const char *const names[] = {"", "read", "write", "admin"};
    return names[role <= DEPLOY_ADMIN ? role : 0];
}

static inline bool deploy_is_member(const struct deploy_config *c, uint16_t place) {
    return place <= c->last && (c->nodes[place].part == DEPLOY_VOTER || c->nodes[place].part == DEPLOY_LEARNER);
}
/* The place that the node has, or would have. In a cluster with more than DEPLOY_PLACES nodes, each has its own
 * place. */
static inline uint16_t deploy_place(const struct deploy_config *c, uint16_t node) {
    return node_place(node, c->node_count > DEPLOY_PLACES ? FAULT_NODES_MAX : DEPLOY_PLACES);
}
/* The node's place; 0 if it has no place, or no longer has it. */
static inline uint16_t deploy_find(const struct deploy_config *c, uint16_t node) {
    uint16_t place = node && node <= NODE_LAST ? deploy_place(c, node) : 0;
    return c->nodes[place].node == node ? place : 0;
}
static inline uint16_t deploy_own(const struct deploy_config *c) { /* this node's number */
    return c->nodes[c->self].node;
}
#define DEPLOY_FOLDER_MAX (OPTION_TEXT_MAX + 64)
/* The path of a node's data folder, such as data/n2, followed by `suffix`. */
static inline void deploy_folder(const struct deploy_config *c, uint16_t node, const char *suffix,
                                 char path[DEPLOY_FOLDER_MAX]) {
    text_format(path, DEPLOY_FOLDER_MAX, "%s/n%u%s", c->data, node, suffix);
}
uint16_t deploy_latest(const struct deploy_config *c); /* the highest number that was ever used */
/* The next node number whose place is free; 0 if there is no such number. */
uint16_t deploy_next(const struct deploy_config *c);
/* Fails if a node cannot join with that number. A place holds one member at a time, and its numbers must increase. */
qrt_status deploy_refuses(const struct deploy_config *c, uint16_t node, struct error *e);
/* Merges a roster into the config. The log decides membership; the file decides the addresses of the nodes it lists. */
void deploy_merge(struct deploy_config *c, const struct roster *r);
/* The leader knows no change of members: makes the founders the members, whatever the file says. False: they were. */
bool deploy_unchanged(struct deploy_config *c);
/* Fails if no node can be reached at that address, or libzmq would refuse it. */
qrt_status deploy_check_endpoint(const char *endpoint, struct error *e);

/* The hostings for a node by hand and for a client of such nodes. Their `place` argument is the config. */
struct hosting;
extern const struct hosting deploy_node_hosting, deploy_client_hosting;

/* ---- keys ---- */

qrt_status deploy_key_new(char public_key[DEPLOY_KEY_TEXT], char secret_key[DEPLOY_KEY_TEXT], struct error *e);
/* Derives the public key from a secret key. false: the secret key is invalid. */
bool deploy_key_public(const char *secret_key, char public_key[DEPLOY_KEY_TEXT]);

/* ---- a node's process ---- */

enum deploy_state { DEPLOY_RUNS = 1, DEPLOY_STOPS = 2, DEPLOY_DEAD = 3, DEPLOY_AGAIN = 4 };

/* Formats a node's data folder. This is required before the node's first start. */
qrt_status deploy_format(const struct deploy_config *config, struct error *e);
/* Answers clients' requests to the process, and merges its trace. DEPLOY_STOPS: an admin asked it to stop. DEPLOY_DEAD:
 * e says why. DEPLOY_AGAIN: the node must be started again. */
enum deploy_state deploy_tick(void *runtime, struct error *e);
int deploy_wake(void *runtime); /* readable when there is something to do */
/* Called while the node stops; keep ticking while it returns true. A leader first transfers leadership and answers its
 * clients' pending requests. */
bool deploy_leaves(void *runtime);
/* Applies the keys and roles of a reloaded file, and closes the connections of removed keys. Appends the names of the
 * changes to the cluster's name and nodes that wait for a restart. */
void deploy_reload(void *runtime, const struct deploy_config *file, struct buffer *waits);

/* ---- a client's side ---- */

/* Sends one question in JSON to a node. Returns the answer's text, which lives until the next question. */
const char *deploy_ask(void *runtime, uint16_t node, const char *json, struct error *e);
