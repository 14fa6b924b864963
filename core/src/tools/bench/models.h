/* Models that another explorer, Stateright, has as examples. The tests compare the counts of their states with
 * Stateright's, and the benchmark its speed (explore.c). They are not protocols of the library. */
#pragma once

#include "tools/explore/search/search.h"

/* ---- two-phase commit: model_commit.c ---- */

/* Sets up a search with that many resource managers, at most 7. The model is written as a protocol, so it takes the
 * same code path as Paxos and Raft. */
void model_commit_init(struct search *s, uint16_t managers);

/* ---- a register with servers and clients: model_register.c ----
 *
 * Each client writes a value of its own at one server, and then reads at the next. The network is a multiset: a
 * delivery consumes its message. A delivery that changes nothing and sends nothing is not a step. A history that is not
 * linearizable is a violation. */

#define REGISTER_SERVERS_MAX 3
#define REGISTER_CLIENTS_MAX 3

enum {
    REGISTER_PUT = 1,
    REGISTER_GET,
    REGISTER_PUT_OK,
    REGISTER_GET_OK,
    REGISTER_OWN /* the first kind for messages between servers */
};

/* Servers are numbered from 0, and the clients after them. */
struct register_message {
    uint8_t kind, from, to;
    uint8_t value; /* of a client: 1 to 3; 0: nothing was written */
    uint8_t tag;   /* for the servers' own messages */
};

struct register_step { /* of a server */
    uint8_t self, servers;
    uint8_t state[8]; /* all 0 at first */
    struct register_message sent[REGISTER_SERVERS_MAX];
    size_t sent_count;
};

struct register_model {
    struct space space;
    uint8_t servers, clients;
    void (*serve)(struct register_step *s, struct register_message m);
};

struct register_model register_model(uint8_t servers, uint8_t clients,
                                     void (*serve)(struct register_step *s, struct register_message m));
void register_send(struct register_step *s, uint8_t to, uint8_t kind, uint8_t value, uint8_t tag);
/* To all other servers. */
void register_broadcast(struct register_step *s, uint8_t kind, uint8_t value, uint8_t tag);
/* A server of single-decree Paxos: the first value that is chosen stays. */
void register_serve_paxos(struct register_step *s, struct register_message m);
