/* Nodes started by hand, on any host: what a cluster file says of them, and the calls by which a node's process and a
 * client of such a cluster are run. The file is read in file.c; everything here that does something is in
 * deploy/live/, and absent from a build without it. */
#pragma once

#include "base/option.h"
#include "deploy/fixed_options.h"
#include "fault/plan.h"
#include "protocol/places.h"

#define DEPLOY_NAME_MAX 64
#define DEPLOY_KEY_TEXT 41 /* a CURVE key in Z85, with its end */
#define DEPLOY_ENDPOINT_MAX 128
#define DEPLOY_CLIENTS_MAX 256

/* Each may do what those before it may. */
enum deploy_role {
    DEPLOY_READ = 1,  /* get, status, trace */
    DEPLOY_WRITE = 2, /* put, append, cas, propose, ... */
    DEPLOY_ADMIN = 3, /* fault, stop */
};

enum deploy_begin {
    DEPLOY_RECOVER = 0, /* from the data folder, which must have been formatted */
    DEPLOY_LOST = 1,    /* its data is gone: it catches up from the others before it votes */
};

/* How many members there may be at a time where they come and go. As no number is used again, whoever comes when all places were had
 * has that of one who was removed (protocol/places.h). All that is kept of nodes is kept by place: a node's `self` is one, and so is
 * the index of every array; what people and other processes read are numbers. */
#define DEPLOY_PLACES 64

enum deploy_part {
    DEPLOY_NOBODY = 0,
    DEPLOY_VOTER = 1,
    DEPLOY_LEARNER = 2, /* it gets all data, and does not vote yet */
    DEPLOY_REMOVED = 3, /* for good */
};

struct deploy_node {
    uint16_t node;                      /* its number; 0: nobody has ever had the place */
    char endpoint[DEPLOY_ENDPOINT_MAX]; /* where others find it */
    char bind[DEPLOY_ENDPOINT_MAX];     /* where it listens */
    char public_key[DEPLOY_KEY_TEXT];
    uint8_t part;  /* enum deploy_part */
    bool added;    /* the file says so: it is none of those with whom the cluster began */
    unsigned line; /* of its table */
};

/* Who is a member by the log of the cluster, and where those are that it did not begin with; by place. */
struct roster {
    uint64_t since; /* the entry that says so; 0: only the cluster file does */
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
    bool curve;          /* there are keys; else everyone who can connect may do everything */
    bool insecure;       /* no keys beyond this host, at the user's own wish */
    uint16_t node_count; /* with whom the cluster began: 1 to so many */
    uint16_t last;       /* the highest place that there is somebody in */
    struct deploy_node nodes[FAULT_NODES_MAX + 1];
    struct deploy_node
        other; /* who has this node's place by the roster: before it came, or now that it was removed; node 0: nobody */
    uint64_t since; /* of the roster that it was merged with */
    size_t client_count;
    struct deploy_client clients[DEPLOY_CLIENTS_MAX];
    char data[OPTION_TEXT_MAX]; /* absolute; node 2 has data/n2 */
    struct fixed_options terms;
    /* Who runs with it. */
    uint16_t self;              /* a node; 0: a client */
    char name[DEPLOY_NAME_MAX]; /* the client's */
    char public_key[DEPLOY_KEY_TEXT], secret_key[DEPLOY_KEY_TEXT];
    uint8_t begin;
    bool upgrades; /* its own machine takes over the data of earlier versions */
};

static inline const char *deploy_role_name(uint8_t role) {
    static const char *const names[] = {"", "read", "write", "admin"};
    return names[role <= DEPLOY_ADMIN ? role : 0];
}

static inline bool deploy_is_member(const struct deploy_config *c, uint16_t place) {
    return place <= c->last && (c->nodes[place].part == DEPLOY_VOTER || c->nodes[place].part == DEPLOY_LEARNER);
}
/* Where that node is, or would be. A cluster of more nodes than may come and go has a place for each. */
static inline uint16_t deploy_place(const struct deploy_config *c, uint16_t node) {
    return node_place(node, c->node_count > DEPLOY_PLACES ? FAULT_NODES_MAX : DEPLOY_PLACES);
}
/* Its place; 0: it has none, or not any more. */
static inline uint16_t deploy_find(const struct deploy_config *c, uint16_t node) {
    uint16_t place = node && node <= NODE_LAST ? deploy_place(c, node) : 0;
    return c->nodes[place].node == node ? place : 0;
}
static inline uint16_t deploy_own(const struct deploy_config *c) { /* this node's number */
    return c->nodes[c->self].node;
}
#define DEPLOY_FOLDER_MAX (OPTION_TEXT_MAX + 64)
/* A node's data folder, data/n2, and what is to stand behind that. */
static inline void deploy_folder(const struct deploy_config *c, uint16_t node, const char *behind,
                                 char path[DEPLOY_FOLDER_MAX]) {
    text_format(path, DEPLOY_FOLDER_MAX, "%s/n%u%s", c->data, node, behind);
}
uint16_t deploy_latest(const struct deploy_config *c); /* the highest number that was ever used */
/* The next that can come: its place is free; 0: there is none. */
uint16_t deploy_next(const struct deploy_config *c);
/* Why a node cannot come with that number: of all that have a place one is a member at a time, and the next has a higher one. */
qrt_status deploy_refuses(const struct deploy_config *c, uint16_t node, struct error *e);
/* Who is a member is said by the log; where those are that the file lists, by the file. */
void deploy_merge(struct deploy_config *c, const struct roster *r);

/* How a cluster is one of such nodes, or of one client of theirs; its place is the config. */
struct hosting;
extern const struct hosting deploy_node_hosting, deploy_client_hosting;

/* ---- keys ---- */

qrt_status deploy_key_new(char public_key[DEPLOY_KEY_TEXT], char secret_key[DEPLOY_KEY_TEXT], struct error *e);
/* The public key of a secret one; false: it is none. */
bool deploy_key_public(const char *secret_key, char public_key[DEPLOY_KEY_TEXT]);

/* ---- a node's process ---- */

enum deploy_state { DEPLOY_RUNS = 1, DEPLOY_STOPS = 2, DEPLOY_DEAD = 3 };

/* The explicit first start of a node's data folder, before it runs for the first time. */
qrt_status deploy_format(const struct deploy_config *config, struct error *e);
/* Answers what clients asked of the process, merges its trace. DEPLOY_STOPS: an admin says so; DEPLOY_DEAD: e says why. */
enum deploy_state deploy_tick(void *runtime, struct error *e);
int deploy_wake(void *runtime); /* readable when there is something to do */
/* It ends, and the tick goes on while this is true: who leads hands on first, and tells its clients what it owes them. */
bool deploy_leaves(void *runtime);
/* Takes over the keys and roles of a file that was read again; closes the connections of those that went.
 * Refused, and nothing changed, when more than that is different. */
qrt_status deploy_reload(void *runtime, const struct deploy_config *config, struct error *e);

/* ---- a client's side ---- */

/* One question to a node, in JSON, and its answer's text, which lives until the next. seconds: how long it may take. */
const char *deploy_ask(void *runtime, uint16_t node, const char *json, struct error *e);
