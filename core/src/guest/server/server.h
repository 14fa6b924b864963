/* A server: an unchanged program that talks TCP and writes files, with the user's client for it.
 *
 *   script.c     fills in the placeholders, and writes the shell script that runs a node's commands
 *   computer.c   one node or client: its TCP, its processes and its log
 *   resolver.c   its host names
 *   task.c       a command that runs to its end on such a computer: init, leader, test or check
 *   call.c       the command by which a test injects faults
 *
 * cluster/guest/server.c reads the description, and runtime/sim/servers/servers.c joins the computers to the simulator. */
#pragma once

#include "base/memory.h"
#include "base/status.h"

#define SERVER_PROCESSES_MAX 16
#define SERVER_SERVICES_MAX 32
#define SERVER_FOLDER "/var/lib/quorate"
#define PREPARED SERVER_FOLDER ".prepared" /* on the disk, so that a wiped node is set up again */

#define INIT_MARK "init: " /* before each line of init, in the log of its node */

enum restart_policy { RESTART_NO, RESTART_ON_FAILURE, RESTART_ALWAYS };

struct stop_signal {
    const char *name;
    int number; /* on Linux */
};

struct server_service { /* nodes that run the same commands. These are for /bin/sh, and have placeholders */
    struct {
        const char *name, *command;
    } processes[SERVER_PROCESSES_MAX]; /* the first is the server itself */
    size_t process_count;
    const char *name;         /* NULL: it is the only service, and all nodes run it */
    uint16_t first, replicas; /* its nodes, if it has a name */
    uint32_t depends_on;      /* a bit for each service */
    struct stop_signal stop_signal;
    enum restart_policy restart;
    unsigned restarts_max;             /* 0: no limit */
    const char *setup, *ready_command; /* each may be NULL */
    const char *init, *leader;         /* tasks; each may be NULL */
    uint16_t ready_port;               /* without a command; 0: any port */
    const char *peer, *separator;      /* of {peers} */
    int64_t start_timeout;
    const char *folder;
    char *const *environment;
};

struct plan;
struct runtime_config;

struct server {
    struct server_service common; /* the fields outside [services]: they apply to clients and tests, and are defaults */
    struct server_service services[SERVER_SERVICES_MAX]; /* in the order of their nodes */
    size_t service_count;
    uint16_t nodes;                    /* of the named services; 0: the run chooses */
    const char *client, *test, *check; /* each may be NULL */
    const char *leader;                /* of the one service that has this command, or NULL */
    bool shared_localhost;             /* a loopback port leads to the one node that listens on it */
    int64_t date;                      /* where the wall clocks begin, in ns since 1970 */
    const char *remark;                /* on the definition, for each report; may be NULL */
    /* Reads a call of the test as a plan. *timeout is -1 for a fault. Otherwise the call waits that long for the nodes of
     * the plan to be ready; 0 means start_timeout. */
    qrt_status (*read_call)(const struct runtime_config *c, const char *words, struct plan *out, int64_t *timeout,
                            struct error *e);
};

static inline bool server_has_services(const struct server *s) { /* with names. s may be NULL */
    return s && s->nodes;
}
static inline const struct server_service *server_service_of(const struct server *s, uint16_t node) {
    const struct server_service *v = &s->services[s->service_count - 1];
    while (v > s->services && v->first > node) v--;
    return v;
}
static inline uint16_t server_last_replica(const struct server_service *v, uint16_t nodes) {
    return v->name ? (uint16_t)(v->first + v->replicas - 1) : nodes;
}

/* Node i is 127.1.0.i, and client i is 127.2.0.i. */
#define NODE_NETWORK 0x7f010000u
#define CLIENT_NETWORK 0x7f020000u
#define TESTER (QRT_CLIENT + 1) /* the client that runs the commands test and check */
static inline uint32_t address_of(uint16_t id) {
    return id > QRT_CLIENT ? CLIENT_NETWORK + id - QRT_CLIENT : NODE_NETWORK + id;
}
static inline uint16_t id_at(uint32_t address) {
    return (uint16_t)(address > CLIENT_NETWORK ? address - CLIENT_NETWORK + QRT_CLIENT : address - NODE_NETWORK);
}

struct server_node { /* what the placeholders stand for */
    const struct server *server;
    const char *names; /* as for rpc_node_name */
    uint16_t nodes, node;
    bool is_peer; /* in {peers} or {others} */
};

/* Appends the text with its placeholders filled in. */
qrt_status script_fill(const struct server_node *at, const char *text, struct buffer *out, struct error *e);
/* Appends a word that the shell takes as it is. */
void script_quote(struct buffer *out, const char *word);
/* The shell of all commands. It is bash if a variable has a name such as discovery.type, which dash would drop. */
const char *script_shell(const struct server *s);
/* The script of a node prints these lines: "preparing", "prepared", "ready", and "ended CODE NAME". The first node of a
 * service runs init when it reads an empty line, and then prints "exit CODE". With `rechecks`, any other line runs the
 * command `ready` again, until the script can print "ready". */
void script_of_node(const struct server_node *at, bool rechecks, struct buffer *out);
void script_of_client(const struct server_node *at, int64_t timeout, struct buffer *out);
/* It prints "exit CODE". Before that, the command `leader` gives its output as "answer WORDS". */
void script_of_task(const struct server_node *at, const char *command, int64_t timeout, int64_t time_limit,
                    struct buffer *out);
