/* The clients of a named workload (protocol/rpc.h), and the services, as one actor with one timer.
 *
 *   SETUP --programs have init and topology--> LOAD --time limit: heal--> RECOVERY --> FINAL --> AUDIT --> DONE
 *
 * Client i stays with node i mod n. Requests start at the given rate, each at a random client that is free. A client
 * has one request under way, and takes the reply from any node. After the recovery, a final read goes to every node.
 * Before that, servers that had faults get single requests, until one has changed something.
 *
 * A program that crashes breaks its clients' connections, and refuses new ones until it runs again. So a client does not
 * wait for its timeout, unless other nodes may answer it.
 *
 * The workload test has no requests. It only keeps the times, and is done after the recovery.
 *
 * The final polls of kafka read each log from its start, until three in a row bring nothing new. In the audit, the
 * client asks the next node after three failed reads of a key. */
#pragma once

#include "base/array.h"
#include "client/rpc/requests.h"
#include "record/history/history.h"

#define RPC_COMPLAINT_MAX 512
#define RPC_CLIENT_DELAY_NS 50000 /* between a client and a node */

struct rpc_port {                                   /* what a runtime does for the clients */
    void (*send)(void *runtime, struct message *m); /* from and to are set */
    void (*note)(void *runtime, uint16_t client, uint8_t kind, uint8_t detail, size_t operation);
    bool (*heal)(void *runtime); /* ends all faults; false: the run had none */
    bool (*is_up)(void *runtime, uint16_t node);
    uint64_t (*faults)(void *runtime);                      /* how many there were so far */
    int64_t (*last_arrival)(void *runtime);                 /* as in struct runtime_counts */
    bool (*is_gone)(void *runtime, uint16_t node);          /* its host is lost, so it cannot restart */
    int64_t (*held_until)(void *runtime, uint16_t node);    /* as program_held_until; -1: no program runs */
    bool (*may_miss_reply)(void *runtime, uint16_t client); /* a fault has hit a message to it */
    void (*begin_plan)(void *runtime);                      /* the load begins */
};

struct rpc_io {
    const struct rpc_port *port;
    void *runtime;
    struct history *history;
    int64_t now;
};

/* An operation of a user's model whose client has stopped waiting. An answer that comes later still counts for the
 * check, because every unknown outcome multiplies the orders that it must try. */
struct rpc_late {
    size_t operation;
    uint16_t client;
    uint64_t number;
    uint64_t order; /* the history's position when the answer came; 0: no answer came */
    int64_t time;
    struct buffer result;
};

#define RPC_ERRORS_MAX 48 /* pairs of a code and a type of request that are counted */

struct rpc_errors { /* the answers with one code to one type of request */
    const char *request;
    int64_t code;
    uint64_t count;
    char text[160]; /* of the first */
};

struct rpc_command { /* what became of a server's command `test` or `check` */
    enum { COMMAND_OPEN, COMMAND_PASSED, COMMAND_FAILED, COMMAND_UNJUDGED } state;
    int64_t time;
    char text[RPC_COMPLAINT_MAX];
    uint64_t origin;    /* of its failure: user/origin.h */
    bool overdue, hung; /* it has not ended in time; and has made no progress lately */
};

struct rpc_own_test {
    struct rpc_command test, check;
    bool early;    /* the test has ended while faults were still to come */
    bool answered; /* a server has accepted a connection of either command, or has sent it data */
    bool cut;      /* the time limit has ended or cancelled faults while a test that injects faults was running */
    char refused[RPC_COMPLAINT_MAX]; /* the error of its first malformed call */
};

enum leader_answers { /* of a server's command `leader` */
                      LEADER_UNASKED,
                      LEADER_MISSED, /* it has named no leader so far */
                      LEADER_NEVER,  /* not even after the recovery */
                      LEADER_NAMED,
};

struct rpc_summary {
    const struct rpc_own_test *own; /* of the workload test; it belongs to the runtime */
    ARRAY(struct rpc_late) late;    /* belongs to the clients */
    const unsigned *restarts;       /* of services, by node, after they have exited; it belongs to the runtime */
    enum leader_answers leader_answers;
    bool done;
    bool unchanged;       /* servers: there were faults, and no operation has changed anything since the recovery */
    bool omits_cas;       /* a server's client has answered that it has no cas */
    bool disturbed;       /* a fault came after the healing */
    uint64_t faults;      /* in the whole run; the runtime counts them */
    int64_t plan_began;   /* the plan's times and the time limit count from then on */
    uint64_t requests;    /* messages of clients */
    uint64_t served;      /* replies of services */
    uint64_t checked;     /* replies whose form was checked */
    uint16_t owed, given; /* final reads */
    uint16_t gone;        /* nodes that owe none, because their hosts are lost */
    uint16_t silent;      /* the first node that gave no final read; 0: none */
    uint16_t refuser;     /* the first of these that answered with an error; 0: none */
    const char *refusal;  /* that error; it belongs to the history */
    struct rpc_errors errors[RPC_ERRORS_MAX];
    size_t error_count;
    /* The keys that no node has answered a read of, after the faults; the first; its last error, or NULL. */
    unsigned unread;
    int64_t unread_key;
    const char *unread_error; /* it belongs to the history */
    /* kafka: an offset above 0 was committed before the final reads; one was listed. */
    bool committed, listed;
    size_t commits, commits_ok; /* kafka: the requests commit_offsets that have ended, which no history has */
    /* The first message that was malformed; "": none. */
    char complaint[RPC_COMPLAINT_MAX];
    int64_t complaint_ns;
    uint16_t complaint_node;
    size_t complaint_operation; /* SIZE_MAX: it belongs to none */
};

struct rpc_clients;
/* The protocol and the options must outlive the result. rpc_numbers must have accepted the options. */
struct rpc_clients *rpc_clients_new(const struct protocol *p, const struct rpc_options *o, uint16_t nodes,
                                    uint64_t seed);
struct rpc_clients *rpc_clients_clone(const struct rpc_clients *w, const struct rpc_options *o);
void rpc_clients_free(struct rpc_clients *w);
uint64_t rpc_clients_fingerprint(const struct rpc_clients *w, int64_t now);

/* Each input may change when the timer is due. INT64_MAX: never. */
int64_t rpc_clients_due(const struct rpc_clients *w);
void rpc_clients_timer(struct rpc_clients *w, const struct rpc_io *io);
void rpc_clients_message(struct rpc_clients *w, const struct rpc_io *io, const struct message *m);
void rpc_clients_crashed(struct rpc_clients *w, uint16_t node, int64_t now);
void rpc_clients_restarted(struct rpc_clients *w, const struct rpc_io *io, uint16_t node);
void rpc_clients_stop(struct rpc_clients *w, int64_t now); /* the time limit is now */
void rpc_clients_delay(struct rpc_clients *w, int64_t by); /* the time limit, or the end of the recovery */
const struct rpc_summary *rpc_clients_summary(const struct rpc_clients *w);
