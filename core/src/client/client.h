/* A client as an actor: an id, links, a clock, a session; deterministic like a protocol. It opens a session, sends one
 * operation at a time, resends to the next node or the hinted leader, and records what it asked and was told in a
 * history. A written value is unique, so that histories tell. A manual client (no workload) sends what it is told. */
#pragma once

#include "client/job.h"
#include "history/history.h"
#include "protocol/caches.h"
#include "protocol/protocol.h"
#include "shard/layout.h"

struct client_config {
    uint16_t id; /* QRT_CLIENT + number */
    const uint16_t *nodes;
    uint16_t node_count, asked; /* asked: whom it asks without a hint, the first ones; 0: all */
    uint64_t left;              /* but for these, as of client_grow */
    uint64_t seed;
    const struct client_job *job; /* copied; NULL: a manual client */
    int64_t timeout_ns, retry_ns; /* manual clients; a workload has its own */
    bool apart;                   /* reads are taken by another node than writes (protocol_reads.apart) */
    bool once;                    /* a write is sent again only after a refusal: the nodes would execute it twice */
    bool versioned;               /* it asks a versioned store (client/roles/versioned.c) */
    uint64_t
        first; /* requests are numbered from here: others may have had its id before. With shards it names the run */
    struct shards shards; /* count 0: all keys are in one group, of all nodes */
    struct cache_config cache;
};

/* What the runtime passes in with each call; now is the client's own clock. */
struct client_io {
    struct outbox *out;
    struct history *history;
    int64_t now;
};

struct client_result { /* of the last manual operation */
    bool done;
    enum history_outcome outcome;
    qrt_status status; /* QRT_OK, QRT_ECAS, ...; QRT_EUNKNOWN, QRT_EFAILED */
    struct bytes data; /* points into the client until its next operation */
    uint64_t term, index;
    int64_t latency_ns;
    uint16_t last_leader; /* hint seen last; 0 none: for the error's reason */
    bool unsent;          /* it failed, and no request of it ever left */
    bool expired;         /* it is unknown, as the nodes no longer knew its session */
};

struct client;
struct client *client_new(const struct client_config *config);
void client_free(struct client *c);
struct client *client_clone(const struct client *c);
/* Of a workload's client that is idle, and so for ever: gives back what it remembers. Its fingerprint stays. */
void client_retire(struct client *c);
/* Gives it work again: as a new client, but that its requests, values and processes are numbered on, since late answers and the
 * history know the old ones. */
void client_renew(struct client *c, const struct client_config *config);
/* From now on there are so many to ask, without those that left: bit i - 1 is the ith of its nodes. */
void client_grow(struct client *c, uint16_t asked, uint64_t left);
/* Others are its nodes now, as many as before. */
void client_meet(struct client *c, const uint16_t *nodes);
uint64_t client_fingerprint(const struct client *c);
void client_start(struct client *c, struct client_io *io);
void client_message(struct client *c, struct client_io *io, const struct message *m);
void client_timer(struct client *c, struct client_io *io, uint32_t id);
/* QRT_EBUSY while an operation is under way. deadline_ns on the client's clock. */
qrt_status client_submit(struct client *c, struct client_io *io, uint8_t operation, struct bytes command,
                         int64_t deadline_ns);
/* Right behind the call that sent: the request in its outbox has certainly not left. A runtime that never says so is believed
 * to have sent everything. */
void client_unsent(struct client *c);
/* Whoever asked waits no longer: an operation of which nothing has left fails now, others go on. */
void client_withdraw(struct client *c, struct client_io *io);
const struct client_result *client_result(const struct client *c);
void client_stop(struct client *c);       /* finishes what is under way, begins nothing new */
bool client_idle(const struct client *c); /* nothing under way and nothing left to begin; nobody waits for a sweeper */
