/* A server: an unchanged program that talks TCP and writes files, with the user's client for it.
 *
 *   script.c     fills in the placeholders, and writes the shell script that runs a node's commands
 *   computer.c   one node or client: its TCP, its processes and its log
 *   task.c       a command that runs to its end on such a computer: init, leader, test or check
 *
 * cluster/server.c reads the description, and runtime/sim/servers.c joins the computers to the simulator. */
#pragma once

#include "base/memory.h"
#include "base/status.h"

#define SERVER_PROCESSES_MAX 16
#define SERVER_FOLDER "/var/lib/quorate"
#define PREPARED SERVER_FOLDER ".prepared" /* on the disk, so that a wiped node is set up again */

#define INIT_MARK "init: " /* before each line of init, in the log of its node */

struct server { /* the commands are for /bin/sh, and have placeholders */
    struct {
        const char *name, *command;
    } processes[SERVER_PROCESSES_MAX]; /* the first is the server itself */
    size_t process_count;
    const char *setup, *client, *ready_command; /* each may be NULL */
    const char *init, *leader, *test, *check;   /* tasks; each may be NULL */
    uint16_t ready_port;                        /* without a command; 0: any port */
    const char *peer, *separator;               /* of {peers} */
    bool shared_localhost;                      /* a loopback port leads to the one node that listens on it */
    int64_t start_timeout;
    int64_t date; /* where the wall clocks begin, in ns since 1970 */
    const char *folder;
    char *const *environment;
};

/* Node i is 127.1.0.i, and client i is 127.2.0.i. */
#define NODE_NETWORK 0x7f010000u
#define CLIENT_NETWORK 0x7f020000u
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
};

/* Appends the text with its placeholders filled in. */
qrt_status script_fill(const struct server_node *at, const char *text, struct buffer *out, struct error *e);
/* Appends a word that the shell takes as it is. */
void script_quote(struct buffer *out, const char *word);
/* The script of a node prints these lines: "preparing", "prepared", "ready", and "ended CODE NAME". The first node runs init
 * when it reads a line, and then prints "exit CODE". */
void script_of_node(const struct server_node *at, struct buffer *out);
void script_of_client(const struct server_node *at, int64_t timeout, struct buffer *out);
/* It prints "exit CODE". Before that, the command `leader` gives its output as "answer WORDS". */
void script_of_task(const struct server_node *at, const char *command, int64_t timeout, int64_t time_limit,
                    struct buffer *out);
void script_hosts(const struct server_node *at, uint16_t own, struct buffer *out); /* /etc/hosts */
