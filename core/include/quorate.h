/* quorate.h - the public header of Quorate.
 *
 * A program builds a cluster of a fault-tolerance protocol, proposes values to it, injects faults and gets a verdict.
 * The cluster is simulated (one seed decides every event) or live (threads or processes that talk over ZeroMQ).
 * docs/reference/c-api.md has short programs.
 *
 * Contents
 *   Every program     Status codes and errors; The library; Clusters; Running; Proposals; Clients and workloads;
 *                     Transactions; Faults; Verdicts; The trace
 *   More of clusters  Looking into nodes; Leaders, members, snapshots; Standalone nodes
 *   Your own code     State machines of your own; Protocols of your own
 *   Many runs         Histories; Plots; Campaigns; Failing runs; Sweeps; Captures; Comparisons and benchmarks
 *   No cluster        Placement; Quorum rules; Failure detectors
 *   Other languages   For bindings
 *
 * Conventions
 *  - A function that can fail returns a qrt_status: QRT_OK (0), QRT_MORE (1), or a negative error.
 *    qrt_last_error(handle) says what happened, why, and what to do.
 *  - QRT_MORE: the call worked for about 20 ms and is not done. Call it again with the same arguments. In between the
 *    program can do something else. A run is the same however it is sliced.
 *  - Handles are opaque. qrt_x_free(qrt_x **) accepts NULL and sets your pointer to NULL.
 *  - Threads may share a live cluster: a call that waits lets the others in. Any other handle refuses a second thread
 *    while the first is inside. After qrt_close and after fork(2), every handle refuses all calls.
 *  - A pointer that you pass is borrowed for the length of the call, unless its comment says otherwise.
 *  - A returned string belongs to the handle and lives until the handle's next call, unless its comment says otherwise.
 *    "Thread-local": it lives until this thread calls such a function again. NULL means an error.
 *  - Structured results are JSON text. The comments list their fields; ".." stands for more of the same.
 *    docs/reference/c-api.md says which of them are stable.
 *  - Times are nanoseconds (int64_t, names end in _ns); in JSON they are seconds.
 *  - Nodes have the ids 1..n, clients 1..m. 0 means no node. The logs of programs and servers call node 1 "n0".
 */
#ifndef QUORATE_H
#define QUORATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The version of this header; qrt_version has the library's. The build takes its version from here. */
#define QRT_VERSION_MAJOR 0
#define QRT_VERSION_MINOR 13
#define QRT_VERSION_PATCH 0
/* To compare: 2000 is 0.2.0, and 1002003 is 1.2.3. */
#define QRT_VERSION_NUMBER (QRT_VERSION_MAJOR * 1000000 + QRT_VERSION_MINOR * 1000 + QRT_VERSION_PATCH)

/* For durations: 5 * QRT_SECOND. */
#define QRT_MILLISECOND INT64_C(1000000)
#define QRT_SECOND INT64_C(1000000000)

#if defined(QRT_STATIC) /* the program links libquorate.a */
#define QRT_API
#elif defined(_WIN32) && defined(QRT_BUILDING_SHARED)
#define QRT_API __declspec(dllexport)
#elif defined(_WIN32) /* a call needs no dllimport */
#define QRT_API
#else
#define QRT_API __attribute__((visibility("default")))
#endif

#ifdef __cplusplus
extern "C" {
#endif

/* qrt:declarations begin */

/* --- Status codes and errors ------------------------------------------------------------------ */

typedef enum qrt_status {
    QRT_OK = 0,
    QRT_MORE = 1,
    /* misuse: the call itself is wrong */
    QRT_EINVAL = -1,       /* an argument makes no sense */
    QRT_EOPTION = -2,      /* there is no option of that name */
    QRT_ETYPE = -3,        /* an option or field has the wrong type */
    QRT_ERANGE = -4,       /* a value is outside its range */
    QRT_EPARSE = -5,       /* malformed text; the error names line and column */
    QRT_ECLOSED = -6,      /* the handle was closed */
    QRT_EBUSY = -7,        /* the handle is in use on another thread, or inside a callback */
    QRT_EFORKED = -8,      /* the handle was made by another process, before fork(2) */
    QRT_EUNSUPPORTED = -9, /* this build, runtime or protocol cannot do that */
    QRT_ENOTFOUND = -10,   /* there is no node, key, protocol or file of that name */
    QRT_EDENIED = -11,     /* the client's key has no right to ask for that */
    /* operating: the cluster could not do it */
    QRT_ENOLEADER = -20,  /* there is no leader; the error says why */
    QRT_ENOTLEADER = -21, /* this node is not the leader */
    QRT_EDOWN = -22,      /* the node is not up */
    QRT_EFAILED = -23,    /* the operation was certainly not executed */
    QRT_EUNKNOWN = -24,   /* the operation may or may not have been executed */
    QRT_ETOOLARGE = -25,  /* the value is larger than the stated limit */
    QRT_ETIMEOUT = -26,   /* the condition did not become true in time */
    QRT_EFULL = -27,      /* a bounded queue or a disk is full */
    QRT_ECAS = -28,       /* compare-and-set found another value and changed nothing */
    QRT_ESESSION = -29,   /* the client session has expired or is unknown */
    QRT_ECONFLICT = -30,  /* a key no longer has the value that the transaction has read; nothing was written */
    QRT_EFENCED = -31,    /* the lock of that token has expired or was released; nothing was written */
    /* data: bytes from a peer, a disk or a file */
    QRT_ECORRUPT = -40, /* a checksum or structure is wrong */
    QRT_EFOREIGN = -41, /* the data belongs to another cluster or node */
    QRT_ENEWER = -42,   /* the data was written by a newer version */
    QRT_EIO = -43,      /* reading, writing or syncing failed */
    /* code: yours or ours */
    QRT_ESCRIPT = -60,   /* a state machine or script of yours raised an error */
    QRT_ENOMEM = -61,    /* the budget of memory (option `memory`) is spent; the cluster can still be read */
    QRT_EINTERNAL = -62, /* a bug in Quorate: please report it with the message */
} qrt_status;

/* The message of this thread's last failed call, if that call was on this handle; else of the last failed call on this
 * handle, on any thread. NULL: of this thread's last failed call (constructors and parsers have no handle).
 * Never NULL; "" if nothing failed. Lives until the next call. */
QRT_API const char *qrt_last_error(const void *handle);
/* The status of the same call, for functions that return NULL on error. QRT_OK if nothing failed. */
QRT_API qrt_status qrt_last_status(const void *handle);
/* A field of the same error, for a binding that adds to its message. "": it has no such field. Lives as the message.
 *   "subject"  "fault": a single fault has a wrong argument; "page": this build lacks the page of `quorate play`;
 *              "handle": it is closed; "changed-node": a specification has changed a node; "damage": of a store's file
 *   "warning"  of qrt_last_warning instead; "fault": it says that a fault does nothing
 *   "meant"    of QRT_EOPTION or a fault: the name that the message suggests
 *   "option"   the name of an unknown option, unless another protocol has it
 *   "advice"   the end of the message about that option, which a better hint may replace */
QRT_API const char *qrt_last_error_field(const void *handle, const char *name);
/* A warning: a call of this thread accepted a value that is probably a mistake, such as 1000 where seconds are
 * expected. NULL: no warning since the last time that you asked. Lives until the next call. */
QRT_API const char *qrt_last_warning(void);
QRT_API const char *qrt_strerror(qrt_status s);    /* "there is no leader"; static */
QRT_API const char *qrt_status_name(qrt_status s); /* "no-leader"; static */

/* --- The library ------------------------------------------------------------------------------ */

QRT_API const char *qrt_version(void); /* "0.1.0"; static */
/* QRT_VERSION_NUMBER / 1000 of the library: 13 for 0.13.x. A program that loads the library at run time compares the two,
 * because before 1.0 each minor release may change the ABI. */
QRT_API uint32_t qrt_abi_version(void);

/* What this build offers. Static, or thread-local.
 * protocols: [{"name", "summary", "fault_model": {..}, "busy": {..}, "bugs": [{"name","mistake","property",
 *            "source"}]}]; busy: for protocols that assume a bound on delays, options with which the bound holds on a
 *            busy machine
 * options:   [{"section","name","type","unit","low","high","default","choices","help"}]; NULL for an unknown protocol
 * machines:  [{"name","summary","operations": {name: share}}]; share: in a workload without a mix
 * verbs:     of plans: [{"verb","method","fields": [{"name","type","unit","default","required","choices","positional",
 *            "help"}],"help"}]; method: the cluster's method in Python and Lua; null: that method waits for the
 *            outcome; positional: the value may be given without its name, in the order of the fields
 * arguments: the fields of all JSON arguments, in the form of options. section: "campaign", "sweep", "workload" and so
 *            on. A row may also have "flag" (of the command line), "required" and "internal" (front ends set it). In
 *            each of these arguments null means absent, and an unknown name or a wrong type is an error
 * refusals:  what does not work together: [{"feature","with","reason"}] */
QRT_API const char *qrt_protocols(void);
QRT_API const char *qrt_options(const char *protocol);
QRT_API const char *qrt_machines(void);
QRT_API const char *qrt_verbs(void);
QRT_API const char *qrt_arguments(void);
QRT_API const char *qrt_refusals(void);

/* --- Clusters --------------------------------------------------------------------------------- */

typedef struct qrt_cluster qrt_cluster;

typedef struct qrt_option {
    const char *name, *value; /* both are text: {"nodes", "5"}, {"delay", "2ms"}; qrt_options lists them */
} qrt_option;

typedef struct qrt_machine qrt_machine; /* see "State machines of your own" */

/* Makes and starts a cluster of that protocol ("raft"). machine: NULL, or your own state machine. The struct is
 * copied; its callbacks and context must outlive the cluster. If the cluster is live, its nodes are then threads. An
 * option "plan" is applied as by qrt_cluster_plan, before the first messages leave. */
QRT_API qrt_status qrt_cluster_new(qrt_cluster **out, const char *protocol, const qrt_option *options, size_t count,
                                   const qrt_machine *machine);
QRT_API void qrt_cluster_free(qrt_cluster **c);

/* Simulated clusters only: an independent copy of the whole running cluster, as it is between two events. */
QRT_API qrt_status qrt_cluster_fork(qrt_cluster *c, qrt_cluster **out);
/* Sets c to the present state of its fork `to`: time, clients, tickets and trace too. The fork does not change.
 * No ticket is used twice, but the id of a client is. QRT_EINVAL: the two do not descend from one cluster, and
 * their options differ. */
QRT_API qrt_status qrt_cluster_rollback(qrt_cluster *c, qrt_cluster *to);

/* The cluster's status:
 *   {"protocol","runtime","now","leader","ready","writable","reason","nodes":[{"node","up","paused","role","term",
 *    "leader","first","last","commit","applied","sent","received","rejected","persisted","bytes_sent","suspects",
 *    "ready","why_down"}],"counts":{..},"options":{..}}
 *   ready: the cluster takes requests: it has a leader, or needs no leader. Of a node: it takes requests, or knows
 *     which node does. writable: the cluster takes writes too: enough disks have room.
 *   In the protocol's own terms: "summary", one line about all nodes, and each node's "cells": [[column, text]].
 *   Nodes that are processes also have "pid", "restarts", "refused" (unauthenticated connections), "shut"
 *     (connections closed for using too much memory), "unaccepted" (connections for which the system had no
 *     descriptor), "memory" and "memory_budget" (bytes). With metrics there is "metrics_port"; with a capture
 *     "capture": {"bytes", "lost" (inputs), "why"}. Standalone nodes have "injected": the faults that operators have
 *     injected, since when, and what ends each. While their data differs, the status has "diverged": the cause.
 *   With a detector that uses samples each node has "sample": {"processor","memory" (shares),"queue" (requests),
 *     "disk" (seconds for a sync)}, from its last heartbeat; null: not known. */
QRT_API const char *qrt_cluster_status(qrt_cluster *c);
/* The protocol's own fields of one node: {"name": "value"}. */
QRT_API const char *qrt_cluster_inspect(qrt_cluster *c, uint16_t node);
/* One node of the status. If the node can be inspected, the protocol's fields are added, with numbers as numbers and
 * truth values as true or false. */
QRT_API const char *qrt_cluster_node(qrt_cluster *c, uint16_t node);
typedef struct qrt_node_status {
    uint16_t node, leader;
    bool up, paused, ready;
    int64_t term, first, last, commit, applied;
    int64_t sent, received, rejected, persisted, bytes_sent, other_version;
} qrt_node_status;
/* A quicker form of qrt_cluster_node. It writes these fields to `out`, and returns the others. If the protocol has a
 * field of the same name, that of `out` prevails. */
QRT_API const char *qrt_cluster_node_status(qrt_cluster *c, uint16_t node, qrt_node_status *out);
/* [[id, "voter" or "learner"], ...]: the members, as the leader knows them. */
QRT_API const char *qrt_cluster_members(qrt_cluster *c);
QRT_API qrt_status qrt_cluster_size(qrt_cluster *c, uint16_t *nodes);

/* --- Running ---------------------------------------------------------------------------------- */

/* Runs the cluster for that time, or until the condition holds (NULL: no condition), and returns only then:
 *   "leader", "leader != 3", "commit >= 10", "applied >= 10", "term >= 4", "events >= 1000", "idle", "ticket 7",
 *   "settled" (there is a leader that commits, and no change of leader or members is under way), "replicated"
 *   (also, all voters are up, each shard has all its replicas, and reachable replicas have the committed data),
 *   "replicated on 4" (also, node 4 has its share),
 *   "loaded" (the clients of loads are done; other clients are idle, or have had the option `timeout` since),
 *   "violated" (a property is; linearizability is judged by qrt_cluster_check alone), "violated >= 2" (at least two)
 * The time is virtual if the cluster is simulated. QRT_ETIMEOUT: the time passed first; the error says why that may be.
 * It does not return for the questions of repair=ask: use qrt_cluster_run for these. */
QRT_API qrt_status qrt_cluster_run_for(qrt_cluster *c, int64_t duration_ns, const char *condition);
/* The same in slices, until an absolute time. QRT_MORE: call again with the same arguments. */
QRT_API qrt_status qrt_cluster_run(qrt_cluster *c, int64_t until_ns, const char *condition);
/* The time since the run began: virtual if simulated, real if live. */
QRT_API qrt_status qrt_cluster_now(qrt_cluster *c, int64_t *now_ns);
/* Simulated clusters only: carries out `count` events, or fewer if nothing is left to do. Returns how many, or a
 * negative qrt_status. */
QRT_API int64_t qrt_cluster_step(qrt_cluster *c, int64_t count);
/* How long a call of that handle works before it returns QRT_MORE. 0: it returns as soon as it can; negative: the
 * default of 20 ms. For event loops, which must not wait long. */
QRT_API qrt_status qrt_slice(void *handle, int64_t ns);
/* Call it just before a call that runs a simulated cluster in slices. That call also returns QRT_MORE when the virtual
 * time is end_ns. So tasks that share the cluster can take turns in the same order in every run. */
QRT_API qrt_status qrt_cluster_turn(qrt_cluster *c, int64_t end_ns);

/* The id of the present leader. QRT_ENOLEADER: there is no leader; the error says why. */
QRT_API qrt_status qrt_cluster_leader(qrt_cluster *c, uint16_t *node);
/* Runs in slices until a node leads that is not `other_than`, which may be 0. If the time comes first: QRT_ENOLEADER,
 * or QRT_ETIMEOUT if `other_than` still leads. */
QRT_API qrt_status qrt_cluster_wait_leader(qrt_cluster *c, uint16_t other_than, int64_t until_ns, uint16_t *node);

/* --- Proposals -------------------------------------------------------------------------------- */

/* The state or outcome of a proposal or an operation. */
typedef struct qrt_result {
    /* QRT_OK: executed. QRT_ECAS, QRT_ENOTFOUND: executed, with that answer. QRT_EUNKNOWN: it may have been
     * executed, or may yet be. Any other error: not executed. */
    qrt_status status;
    uint16_t node; /* the node that proposed it, or the client; for standalone nodes: the node that answered */
    uint16_t leader;
    uint64_t term, index;
    int64_t latency_ns;
    const uint8_t *data; /* the state machine's answer; lives until the handle's next call */
    size_t size;
} qrt_result;

/* Proposes bytes (copied) at a node; 0: at the leader, as soon as there is one. The ticket names the proposal. */
QRT_API qrt_status qrt_cluster_propose(qrt_cluster *c, uint16_t node, const uint8_t *data, size_t size,
                                       uint64_t *ticket);
/* Proposes `count` values in one call. data: the values, one after the other; sizes: their lengths. Their tickets are
 * *first to *first + count - 1. */
QRT_API qrt_status qrt_cluster_propose_many(qrt_cluster *c, uint16_t node, const uint8_t *data, const uint32_t *sizes,
                                            size_t count, uint64_t *first);
/* Asks a node (0: any that is up) to have a leader elected, in protocols that elect on request. The leader and term
 * (epoch) of the result are the outcome. QRT_EUNSUPPORTED: the protocol does not; the error names those that do. */
QRT_API qrt_status qrt_cluster_elect(qrt_cluster *c, uint16_t node, uint64_t *ticket);

/* Runs the cluster until the proposal or operation has ended, for at most that time, and returns only then. QRT_OK:
 * result->status says how it ended, and qrt_last_error has the message for it. If the time passes first, that is
 * QRT_EUNKNOWN, or QRT_ENOLEADER: it was never proposed, and is not unless you wait for it again. */
QRT_API qrt_status qrt_cluster_await_for(qrt_cluster *c, uint64_t ticket, int64_t timeout_ns, qrt_result *result);
/* The same in slices, until an absolute time. QRT_MORE: call again with the same arguments. */
QRT_API qrt_status qrt_cluster_await(qrt_cluster *c, uint64_t ticket, int64_t until_ns, qrt_result *result);
/* The current state, without running the cluster. QRT_MORE: it has not ended. */
QRT_API qrt_status qrt_cluster_result(qrt_cluster *c, uint64_t ticket, qrt_result *result);
/* Whether to ask again for a result that you have kept: it was an error, a rollback may have changed it, or it reports
 * a transaction's participants. False if the cluster no longer knows the ticket, or is closed. */
QRT_API bool qrt_cluster_outdated(qrt_cluster *c, uint64_t ticket);
/* Says that you will not ask for the result, so that a live cluster can free it. The request goes on. */
QRT_API qrt_status qrt_cluster_abandon(qrt_cluster *c, uint64_t ticket);
/* What the protocol says of a proposal that was answered, as JSON: "says", the outcome in its own words; "chosen",
 * whether the proposed value is the decided one; "election", if it asked for one. Fields that do not apply are missing.
 * All are, unless qrt_cluster_status has "outcomes". */
QRT_API const char *qrt_cluster_outcome(qrt_cluster *c, uint64_t ticket);

/* --- Clients and workloads -------------------------------------------------------------------- */

/* The operations of the built-in state machines. These numbers are sent and stored. */
typedef enum qrt_operation {
    QRT_GET = 1,
    QRT_PUT = 2,
    QRT_DELETE = 3,
    QRT_APPEND = 4,
    QRT_CAS = 5,
    /* key: lower bound; expected: upper bound; value: limit, in decimal. Answer: for each u32 size, bytes */
    QRT_SCAN = 6,
    QRT_READ = 7,
    QRT_WRITE = 8,
    QRT_ADD = 9,
    QRT_ACQUIRE = 10,
    QRT_RELEASE = 11,
} qrt_operation;

typedef struct qrt_command {
    uint8_t operation;                     /* qrt_operation */
    const uint8_t *key, *value, *expected; /* expected NULL, with QRT_CAS: the key must be absent */
    size_t key_size, value_size, expected_size;
} qrt_command;

/* A client with its own id, links and session. It does one operation at a time; wait for the ticket with
 * qrt_cluster_await_for. With client 0, a live cluster takes any that is free: for threads that share the cluster. */
QRT_API qrt_status qrt_client_new(qrt_cluster *c, uint16_t *client);
/* The same with a place. via: the name of a region, or the number of a node, such as "3". Each request then goes to that
 * node first, which may name the leader; so the client fails with that node. */
QRT_API qrt_status qrt_client_new_via(qrt_cluster *c, const char *via, uint16_t *client);
/* Frees the client's place for a later client, which may get its id. An operation that is under way goes on, unless
 * it blocks, and its ticket stays valid. QRT_ENOTFOUND: there is no such client, or it is closed. */
QRT_API qrt_status qrt_client_close(qrt_cluster *c, uint16_t client);
/* A number that tells the client from all others that get its id. known: 0, or an earlier result. Returns QRT_ECLOSED
 * if that earlier client is closed, and QRT_ENOTFOUND if a rollback has undone it. */
QRT_API int64_t qrt_client_serial(qrt_cluster *c, uint16_t client, int64_t known);
/* A client gives an operation up after the option `timeout`. With this call it keeps trying for timeout_ns from now.
 * Nothing changes if timeout_ns is not above that option, or if the operation has ended. */
QRT_API qrt_status qrt_cluster_extend(qrt_cluster *c, uint64_t ticket, int64_t timeout_ns);
/* The client's name as an owner of locks, for the value of QRT_ACQUIRE and QRT_RELEASE: "c1". After qrt_connect it is
 * unique among all connections: "c1@" and 16 random digits. The second client with that id adds ".2". */
QRT_API const char *qrt_client_owner(qrt_cluster *c, uint16_t client);
QRT_API qrt_status qrt_client_submit(qrt_cluster *c, uint16_t client, const qrt_command *command, uint64_t *ticket);
/* For your own state machine: the bytes of a command, through the log (read false) or as a linearizable query (read
 * true). */
QRT_API qrt_status qrt_client_submit_raw(qrt_cluster *c, uint16_t client, bool read, const uint8_t *data, size_t size,
                                         uint64_t *ticket);
/* As the two above, with the guarantee for reads: "linearizable", "leased", "follower", "stale", "cached"
 * (docs/guides/reads.md). NULL: linearizable; in qrt_client_read_raw NULL means that the command is not a read. */
QRT_API qrt_status qrt_client_read(qrt_cluster *c, uint16_t client, const char *read, const qrt_command *command,
                                   uint64_t *ticket);
QRT_API qrt_status qrt_client_read_raw(qrt_cluster *c, uint16_t client, const char *read, const uint8_t *data,
                                       size_t size, uint64_t *ticket);
/* A transaction: it compares, and then it writes, all at one moment or not at all. Steps are
 * QRT_GET (the key must have the value `expected`; NULL: it must be absent), QRT_PUT and QRT_DELETE. QRT_ECONFLICT: a
 * key has another value, and nothing was written. The answer has, for each step QRT_READ: u8 1 (0: absent), u32 size,
 * the value. again: it is the next try of the client's last transaction that met a conflict, and has the same id. */
QRT_API qrt_status qrt_client_transact(qrt_cluster *c, uint16_t client, const qrt_command *steps, size_t count,
                                       bool again, uint64_t *ticket);

/* One attempt of a transaction that reads keys before it decides what to write (docs/reference/keys.md). It
 * collects the steps. Threads may share it. */
typedef struct qrt_attempt qrt_attempt;
/* Makes the first attempt, which the caller frees. Conflicts are retried until the cluster's time until_ns.
 * again: as in qrt_client_transact. */
QRT_API qrt_status qrt_client_begin(qrt_cluster *c, int64_t until_ns, bool again, qrt_attempt **out);
QRT_API void qrt_attempt_free(qrt_attempt **a);
/* The key as the attempt sees it; the value is valid until the next qrt_attempt_add. If the key is not known, read it
 * with a client, and add the result as QRT_GET. */
QRT_API qrt_status qrt_attempt_get(qrt_attempt *a, const uint8_t *key, size_t key_size, bool *known, bool *present,
                                   const uint8_t **value, size_t *size);
/* Copies a step of qrt_client_transact: QRT_GET, QRT_PUT or QRT_DELETE. A key keeps its first read and its last write. */
QRT_API qrt_status qrt_attempt_add(qrt_attempt *a, const qrt_command *step);
/* Sends the steps; ticket 0: there is nothing to send. failed: your code has rejected the values that it read. Then
 * nothing is written, and the result QRT_ECONFLICT says that these values may have been inconsistent. */
QRT_API qrt_status qrt_client_commit(qrt_cluster *c, uint16_t client, qrt_attempt *a, bool failed, uint64_t *ticket);
/* Only after the result QRT_ECONFLICT: makes the next attempt, which the caller frees; NULL: the time is over. Run the
 * cluster for pause_ns before you use it. */
QRT_API qrt_status qrt_client_retry(qrt_cluster *c, qrt_attempt *a, qrt_attempt **next, int64_t *pause_ns);

/* Waits until the key changes after the index `since` (docs/guides/locks.md); 0: does not wait. The result is that
 * of QRT_GET, and its index is the `since` of the next call. It may also end without a change. QRT_ETIMEOUT: the key
 * has not changed within timeout_ns; INT64_MAX: no limit, or an hour of virtual time. */
QRT_API qrt_status qrt_client_wait(qrt_cluster *c, uint16_t client, const uint8_t *key, size_t key_size, uint64_t since,
                                   int64_t timeout_ns, uint64_t *ticket);
/* Takes a lock that expires ttl_ns after its last renewal. While another client has it, this waits as qrt_client_wait
 * does. The answer is the lock's token, in decimal: it is greater than all earlier tokens. */
QRT_API qrt_status qrt_client_lock(qrt_cluster *c, uint16_t client, const uint8_t *name, size_t name_size,
                                   int64_t ttl_ns, int64_t timeout_ns, uint64_t *ticket);
/* Ends one of these two operations now, with QRT_EFAILED, so that its client is free. A lock that is granted later is
 * released. Any other ticket stays as it is. */
QRT_API qrt_status qrt_client_cancel(qrt_cluster *c, uint64_t ticket);
/* Lists the held locks by name. The answer has, for each: u32 size, its name, u32 size, its holder's qrt_client_owner
 * (empty: the leader does not know), u64 token, i64 ttl_ns, u32 waiting clients. */
QRT_API qrt_status qrt_client_locks(qrt_cluster *c, uint16_t client, uint64_t *ticket);
/* Begins the lock's ttl again. QRT_EFENCED: it has expired or was released. */
QRT_API qrt_status qrt_client_renew(qrt_cluster *c, uint16_t client, uint64_t token, uint64_t *ticket);
/* Releases the lock. QRT_ENOTFOUND: it had expired or was released. */
QRT_API qrt_status qrt_client_unlock(qrt_cluster *c, uint16_t client, uint64_t token, uint64_t *ticket);
/* As qrt_client_submit, for a write that is executed only if the token's lock is still held; else QRT_EFENCED. */
QRT_API qrt_status qrt_client_fenced(qrt_cluster *c, uint16_t client, uint64_t token, const qrt_command *command,
                                     uint64_t *ticket);
/* As qrt_client_fenced, for a QRT_PUT whose key is deleted when that lock is released or expires. */
QRT_API qrt_status qrt_client_bound(qrt_cluster *c, uint16_t client, uint64_t token, const qrt_command *command,
                                    uint64_t *ticket);
/* Returns the token that this ticket of qrt_client_lock has given you. If a rollback has undone that, another lock may
 * get the token, so this returns one that no lock has. */
QRT_API uint64_t qrt_lock_token(qrt_cluster *c, uint64_t ticket, uint64_t token);
/* Whether the client that took the lock renews it by itself from now on, beside its operations. */
QRT_API qrt_status qrt_lock_keep(qrt_cluster *c, uint64_t token, bool keep);
/* For how long the lock is certainly still held, by this program's clock; 0: it may be lost. Asks no node. */
QRT_API qrt_status qrt_lock_left(qrt_cluster *c, uint64_t token, int64_t *left_ns);

/* As qrt_client_read, for a QRT_SCAN that finds only the keys of its range that begin with the prefix. */
QRT_API qrt_status qrt_client_scan_prefix(qrt_cluster *c, uint16_t client, const char *read, const uint8_t *prefix,
                                          size_t prefix_size, const qrt_command *command, uint64_t *ticket);
/* Atomically deletes the keys that begin with the prefix, which must not be empty. The answer is their number, in
 * decimal. fenced: only if the token's lock is still held; else QRT_EFENCED. */
QRT_API qrt_status qrt_client_delete_prefix(qrt_cluster *c, uint16_t client, const uint8_t *prefix, size_t prefix_size,
                                            bool fenced, uint64_t token, uint64_t *ticket);
/* As qrt_client_wait, for all keys that begin with the prefix. The result has an index, and no value. */
QRT_API qrt_status qrt_client_wait_prefix(qrt_cluster *c, uint16_t client, const uint8_t *prefix, size_t prefix_size,
                                          uint64_t since, int64_t timeout_ns, uint64_t *ticket);

/* Starts the clients of a workload (docs/guides/workloads.md). They run while the cluster runs; the condition "idle"
 * means that they are done. */
QRT_API qrt_status qrt_cluster_load(qrt_cluster *c, const char *workload_json);
QRT_API qrt_status qrt_cluster_load_stop(qrt_cluster *c);
/* Of the latest load: {"clients","operations","ok","failed","unknown","pending","latency":{"p50","p99","p999","max"},
 *  "by_operation":{..}}. "aborted", "refused" and "timed_out" count the failed and unknown by reason. Where
 * proposals compete, "chosen" counts those of "ok" whose own value was decided. */
QRT_API const char *qrt_cluster_load_report(qrt_cluster *c);

/* --- Transactions: protocols of atomic commit ------------------------------------------------- */

/* A participant's vote on a transaction. */
typedef enum qrt_vote {
    QRT_VOTE_YES = 1,
    QRT_VOTE_NO = 2,
    QRT_VOTE_READ_ONLY = 3, /* it accepts either outcome, and need not be told which */
} qrt_vote;

typedef struct qrt_participant {
    uint16_t node;
    uint8_t vote;        /* qrt_vote: how it will vote */
    const uint8_t *work; /* what it has to do; any bytes */
    size_t size;
} qrt_participant;

/* Begins a transaction (everything is copied) at `coordinator`; 0: at the first participant. The ticket's answer is
 * "commit" or "abort", its index the number of the transaction. QRT_ENOTFOUND, QRT_EDOWN: a participant is unknown,
 * or is not up. */
QRT_API qrt_status qrt_cluster_transact(qrt_cluster *c, uint16_t coordinator, const qrt_participant *participants,
                                        size_t count, uint64_t *ticket);
/* Runs until the transaction is answered or the time has come. If its coordinator crashes first, it runs until every
 * participant that is up has decided. QRT_MORE: call again. qrt_cluster_transaction gives its state. */
QRT_API qrt_status qrt_cluster_transaction_await(qrt_cluster *c, uint64_t ticket, int64_t until_ns);
/* {"index","coordinator","outcome":"commit"|"abort"|"unknown","why","latency","participants":[{"node","vote","state",
 *  "blocked" (s)}],"blocked":[{"transaction","name","node","waits_for","since","seconds","lasts"}]} */
QRT_API const char *qrt_cluster_transaction(qrt_cluster *c, uint64_t ticket);

/* --- Faults ----------------------------------------------------------------------------------- */

/* Injects one fault now: {"do": "crash", "node": 3, "disk": "unsynced"}. qrt_verbs lists every fault,
 * docs/reference/faults.md has examples. "given": [3, "unsynced"] are the same values without their names. A node
 * may be named as it is printed, "n3", and "node" may be a list. */
QRT_API qrt_status qrt_cluster_fault(qrt_cluster *c, const char *directive_json);
/* Starts a plan of faults. Its times count from now: {"directives": [{"at": 1.5, "do": ...}, ...]}. */
QRT_API qrt_status qrt_cluster_plan(qrt_cluster *c, const char *plan_json);

/* Draws a plan from a seed, for a cluster of that protocol and size, that lasts duration_ns. Its faults stay inside the
 * protocol's fault model with default options. */
QRT_API const char *qrt_plan_draw(const char *protocol, uint16_t nodes, uint64_t seed, int64_t duration_ns);
/* The same for that cluster, whose protocol may be your own. */
QRT_API const char *qrt_cluster_draw(qrt_cluster *c, uint64_t seed, int64_t duration_ns);
/* A plan in which parts of a cluster fail at random, independently: {"mttf": mean seconds to a failure, "mttr": mean
 * seconds to a repair, "nodes": number of nodes (5), "of": "nodes" | "links" | "disks", "distribution": "exponential"
 * | "fixed" | "weibull" | "lognormal" | {"weibull": shape} | {"lognormal": deviation}, "repair": a distribution for
 * repairs alone, "start", "until"}. The run's seed decides the times. Thread-local. */
QRT_API const char *qrt_plan_random(const char *random_json);
/* Checks a network (docs/guides/networks.md) and reads its CSV file. Gives the text for the option `network`.
 * Thread-local. */
QRT_API const char *qrt_topology(const char *topology_json);
/* Parses a plan and prints it in canonical form. Thread-local. */
QRT_API const char *qrt_plan_canonical(const char *plan_json, uint16_t nodes);

/* --- Verdicts --------------------------------------------------------------------------------- */

typedef enum qrt_verdict {
    QRT_VERDICT_OK = 0,       /* every property that was checked holds */
    QRT_VERDICT_VIOLATED = 1, /* a property is violated */
    QRT_VERDICT_UNKNOWN = 2,  /* there was nothing to check, or the check ran out of its budget */
    QRT_VERDICT_STUCK = 3,    /* runs of campaigns: no progress after all faults were healed */
    QRT_VERDICT_DIFFERS = 4,  /* replays of captures: a node did not do what was captured */
} qrt_verdict;
QRT_API const char *qrt_verdict_name(qrt_verdict v); /* "violated"; static */

/* Checks everything up to now, every property and every client history, and returns when the verdict is known. QRT_OK
 * means that *verdict is set: a violated run is QRT_OK and QRT_VERDICT_VIOLATED. qrt_cluster_report has the details.
 * The budget is that of the last qrt_cluster_check. A replay or a run of a campaign first runs to its end. */
QRT_API qrt_status qrt_cluster_verdict(qrt_cluster *c, qrt_verdict *verdict);
/* The same check in slices, and with a budget: seconds of processor time (0: 60) and bytes (0: 256 MiB). QRT_MORE:
 * call again. QRT_OK: the check is complete, whatever it found. */
QRT_API qrt_status qrt_cluster_check(qrt_cluster *c, double seconds, size_t memory);
/* After a check of your own protocol: adds to the report what only a second run can show, such as the step that has
 * violated an invariant. If it needs that run, it creates new nodes and calls their callbacks. */
QRT_API qrt_status qrt_cluster_second_run(qrt_cluster *c);
/* For bindings: runs a simulation of your own protocol again with new nodes, and says whether the trace is the same. */
QRT_API qrt_status qrt_cluster_repeats(qrt_cluster *c, bool *same);
/* For bindings: the nodes have changed a variable that they share, so the verdict cannot be ok. variable: its name. */
QRT_API qrt_status qrt_cluster_shares(qrt_cluster *c, const char *variable);
/* The report of the last complete check:
 *   {"verdict","hash","events","time","properties":[{"name","says","verdict","text","event","time","node",
 *    "judged" (how much; 0: nothing),"evidence" (the same in words)}],"not_judged":{name: reason},"raised":[nodes],
 *    "why_raised","consistency":{"of":"logs"|"decisions","share","first_inconsistent"},"consensus":{"at"},
 *    "history":{..},"counts":{..},
 *    "availability":{"time","operations","fail_over","predicted","failures","mttf","mttr","detect","text"} or null}
 *   Atomic commit: "transactions":{"begun","committed","aborted","undecided","times_blocked","blocked":[as in
 *     qrt_cluster_transaction]}.
 *   A violated property has "explained":{"event","against" (the earlier event that it contradicts),"act" (where a
 *     mistake that is switched on mattered), each {"number","time","node","says"} or null; "quorums" ("shared", "apart"
 *     or null),"shared" (a node in both),"members","text" (all of it, at most ten lines)}. */
QRT_API const char *qrt_cluster_report(qrt_cluster *c);
/* A report as readable text, or as HTML for a notebook. report_json: what a function such as qrt_cluster_report
 * returned. kind: "check", "status", "load", "campaign" and others, which docs/reference/c-api.md lists.
 * Thread-local. */
QRT_API const char *qrt_report_text(const char *kind, const char *report_json);
QRT_API const char *qrt_report_html(const char *kind, const char *report_json);
/* The text with what qrt_report_text leaves out: statistics, counters of coverage, every row of a long table. */
QRT_API const char *qrt_report_details(const char *kind, const char *report_json);

/* Figures of the run so far: {name: number, null or "inf"}. Times are seconds. Needs the whole trace recorded.
 *   leaderless: time without a leader (in any shard); first_leader: time until there was one (in every shard)
 *   elections: how often a node became leader
 *   failover_time, detection_time: the longest from a crash to the next leader, and to a detector's suspicion; null
 *     without such a crash, and the string "inf" while the longest wait still lasts. A sweep has NaN and infinity
 *   messages and bytes between nodes, writes (records), syncs, events
 *   operations of clients, ok, failed, unknown (by reason: aborted, refused, timed_out), pending (under way)
 *   availability: the share of the ended operations that is ok; p50, p99, p999, max: their latency
 *   unavailable: the longest time in which clients tried without a success */
QRT_API const char *qrt_cluster_measures(qrt_cluster *c);

/* --- The trace -------------------------------------------------------------------------------- */

/* Every run writes one stream of events of 48 bytes, in every runtime. The comment of a kind says what its fields
 * hold; all other fields are 0. `term` is a term or ballot, `index` an index or instance. */
typedef enum qrt_kind {
    QRT_KIND_SEND = 1,    /* peer: to; detail: message kind; link: message id; value: checksum of the frame */
    QRT_KIND_RECEIVE = 2, /* peer: from; detail: message kind; link: the message id of the send */
    QRT_KIND_DROP = 3,    /* node: receiver; peer: sender; detail: qrt_drop; link: message id */
    QRT_KIND_TIMER = 4,   /* index: timer id */
    QRT_KIND_PROPOSE = 5, /* value: hash of the proposed bytes; link: ticket of the proposal */
    QRT_KIND_PERSIST = 6, /* a write begins; link: ticket; index, term: what the record holds; value: checksum */
    QRT_KIND_STORED = 7,  /* that write is durable; link: ticket */
    /* detail: qrt_start; term: durable term; index: last index; value: prefix hash there; peer: vote (0: none); link:
     * commit index known from the checkpoint. */
    QRT_KIND_START = 8,
    QRT_KIND_CRASH = 9, /* detail: qrt_disk_fate; link: 1 if it came between two effects of a step, of which index
                               were carried out */
    QRT_KIND_PAUSE = 10,
    QRT_KIND_RESUME = 11,
    QRT_KIND_FAULT = 12,    /* a fault of the plan took effect; index: its number; detail: its verb; value: the message
                             * that it is about. Of one link: node and peer are its ends; peer 0: all links of node */
    QRT_KIND_TERM = 13,     /* the node's current term (or ballot) is now term */
    QRT_KIND_ROLE = 14,     /* detail: qrt_role; term; index: last log index; value: prefix hash of the last entry */
    QRT_KIND_VOTE = 15,     /* the node sends a vote of term for peer. A vote on a transaction: index: its number;
                               detail: qrt_vote; peer: the node that decides */
    QRT_KIND_APPEND = 16,   /* one entry enters the log: index, term of the entry; value: prefix hash up to it */
    QRT_KIND_TRUNCATE = 17, /* entries from index on leave the log */
    QRT_KIND_ACK = 18,      /* the node tells peer that its log is durable up to index; term: current term */
    /* The commit index advances to index; term: current; value: prefix hash there. detail 1: a leader decided it;
     * 3: the last server of a chain did; 0: the node learnt it. */
    QRT_KIND_COMMIT = 19,
    QRT_KIND_APPLY = 20, /* index applied; term of the entry; value: prefix hash; link: hash of the machine's reply */
    QRT_KIND_CHECKPOINT = 21, /* a snapshot up to index, term is durable; value: prefix hash there */
    QRT_KIND_RESTORE = 22,    /* a peer's snapshot up to index replaced the machine; value: prefix hash */
    QRT_KIND_CAUGHT_UP = 23,  /* a wiped or damaged member has caught up to index and votes again */
    QRT_KIND_INVOKE = 24, /* node: client; link: operation number. Of a transaction, index: its number; term: the try */
    QRT_KIND_RETURN = 25, /* the same; detail: 0 ok, 1 failed, 2 unknown */
    QRT_KIND_REJECT = 26, /* the node rejected bytes from peer; detail: why (qrt_drop) */
    QRT_KIND_NOTE = 27,   /* a remark of the protocol; detail: its number; see the protocol's page */
    QRT_KIND_RAISE = 28,  /* a state machine or script of the user raised an error; the node crashes */
    QRT_KIND_BALLOT = 29, /* the node sends a message of a ballot; detail: qrt_ballot; term: ballot; index: instance;
                                 peer: to; value: hash of the value that the message carries, 0: none */
    QRT_KIND_DECIDE = 30, /* the node decides; index: instance or transaction; term: ballot, round or epoch; value: hash
                                 of the decision; detail: 0, or the outcome of a transaction: 1 commit, 2 abort */
    QRT_KIND_STATE = 31,  /* the node enters a state of an instance or transaction (index); detail: the state. Of a
                                 transaction: qrt_transaction_state. index 0: the node's roles in ballots, added up: 1
                                 proposer, 2 acceptor, 4 learner. See the protocol's page */
    QRT_KIND_OPINION = 32, /* the node's failure detector changes its opinion of peer; detail: 1 suspected, 0 trusted;
                                 value: the suspicion in millionths */
    QRT_KIND_LIE = 33,     /* the node sends peer a false message; detail: message kind; link: message id */
    QRT_KIND_ROOM = 34,    /* detail: 1: the node's disk is full, and it accepts nothing new; 0: it has room again */
    /* The node uses a new membership from now on. index: the entry that defines it; 0: the initial members. link: the
     * voters, bit i - 1: node i. value: the voters of a second majority that is also needed; 0: one majority is
     * enough. */
    QRT_KIND_MEMBERS = 35,
    /* The cluster repairs the node (option repair). detail: qrt_repair; peer: the leader that proposed it; term,
     * index: the entry that decided it; link: the nodes that did not hear this node, bit i - 1: node i; value: the
     * same from node 65 on. */
    QRT_KIND_REPAIR = 36,
    QRT_KIND_VERSION = 37, /* of a versioned store; index: hash of the key; detail: see docs/protocols/versions.md */
    /* What a protocol of your own tells the checkers of broadcasts, mutual exclusion and convergence. */
    QRT_KIND_BROADCAST = 38, /* the node broadcasts a message; value: its hash, which no other broadcast has */
    QRT_KIND_DELIVER = 39,   /* the node delivers that message to its application */
    QRT_KIND_CRITICAL = 40,  /* detail: qrt_critical */
    QRT_KIND_REPLICA = 41,   /* value: hash of the node's value; link: hash of the updates that it has seen, or 0 */
    /* What a client has learnt of a key, once any client has waited. detail: qrt_wait_note; value: hash of the key. It
     * is about the log entries after `link`, up to `index`. term: 1 for a prefix, plus 2 if reads showed the change. */
    QRT_KIND_WAIT = 42,
    QRT_KIND_LOCK = 43, /* what a client has learnt of a lock that expires; detail: qrt_lock_note; term: the token */
} qrt_kind;

typedef enum qrt_lock_note {
    QRT_LOCK_GRANTED = 1,  /* value: hash of the lock's name; link: the time until which the client relies on it */
    QRT_LOCK_RENEWED = 2,  /* the same */
    QRT_LOCK_RELEASED = 3, /* the client no longer relies on it */
    QRT_LOCK_WROTE = 4,    /* a write with the token was executed; link: the time at which the client began it */
} qrt_lock_note;

typedef enum qrt_wait_note {
    QRT_WAIT_UNCHANGED = 1, /* a node says that these entries have not changed the key */
    QRT_WAIT_WRITTEN = 2,   /* one of them is the client's own write */
} qrt_wait_note;

typedef enum qrt_critical {
    QRT_CRITICAL_ENTER = 1, /* the node enters the critical section */
    QRT_CRITICAL_LEAVE = 2,
} qrt_critical;

typedef enum qrt_repair {
    QRT_REPAIR_RESTART = 1,
    QRT_REPAIR_REPLACE = 2,
    QRT_REPAIR_HAND_OVER = 3,
    QRT_REPAIR_ASK = 4, /* a value of the option only */
} qrt_repair;

/* The messages of a ballot (QRT_KIND_BALLOT). */
typedef enum qrt_ballot {
    QRT_BALLOT_PREPARE = 1, /* 1a, to all acceptors */
    QRT_BALLOT_PROMISE = 2, /* 1b; link: the ballot in which its value was accepted, 0: none */
    /* 2a, to all acceptors; link: the ballot whose value the proposer had to take over, 0: it chose the value itself */
    QRT_BALLOT_ACCEPT = 3,
    QRT_BALLOT_ACCEPTED = 4, /* 2b */
    QRT_BALLOT_REFUSE = 5,   /* instead of 1b or 2b; link: the higher ballot that the acceptor has promised */
} qrt_ballot;

typedef enum qrt_role {
    QRT_ROLE_NONE = 0,
    QRT_ROLE_FOLLOWER = 1,
    QRT_ROLE_PRE_CANDIDATE = 2,
    QRT_ROLE_CANDIDATE = 3,
    QRT_ROLE_LEADER = 4,
    QRT_ROLE_RECOVERING = 5, /* wiped or damaged: it neither votes nor counts until it has caught up */
} qrt_role;

typedef enum qrt_start {
    QRT_START_FORMAT = 1,    /* the explicit first start of an empty store */
    QRT_START_RECOVERED = 2, /* the store holds what was durable */
    QRT_START_WIPED = 3,     /* the store is empty although the member existed before */
    QRT_START_DAMAGED = 4,   /* the store lost a part of what was durable; the peers have it */
} qrt_start;

typedef enum qrt_drop {
    QRT_DROP_LOSS = 1,
    QRT_DROP_PARTITION = 2,
    QRT_DROP_DOWN = 3,    /* the receiver is down */
    QRT_DROP_CORRUPT = 4, /* the checksum or structure is wrong */
    QRT_DROP_FOREIGN = 5, /* not addressed to this node or group, or from an impossible sender */
    QRT_DROP_FULL = 6,    /* a bounded queue was full */
    QRT_DROP_DISK = 7,    /* the receiver's disk is full, and the message asks for a write that can be avoided */
    QRT_DROP_DIED = 8,    /* it had not left its sender's process when that was killed */
} qrt_drop;

typedef enum qrt_disk_fate {
    QRT_DISK_KEPT = 0,          /* every write survives, synced or not */
    QRT_DISK_UNSYNCED_LOST = 1, /* unsynced writes are lost; the last one may be torn */
    QRT_DISK_WIPED = 2,         /* nothing survives */
    QRT_DISK_DAMAGED = 3,       /* as UNSYNCED_LOST, and bits flip in one synced sector of the log */
    QRT_DISK_GONE = 4,          /* the node's host is lost too: no restart brings the node back */
    QRT_DISK_LOST = 5,          /* every unsynced write is lost, for sure */
} qrt_disk_fate;

typedef enum qrt_transaction_state {
    QRT_TRANSACTION_BEGUN = 1, /* at the node that took the request; term: number of participants; value: hash of it */
    QRT_TRANSACTION_PREPARED =
        2, /* the node has voted yes, and may no longer decide alone; peer: the node that decides */
    QRT_TRANSACTION_COMMITTED = 3,
    QRT_TRANSACTION_ABORTED = 4,
    QRT_TRANSACTION_BLOCKED = 5,      /* prepared; the node asked the others, and none of them knew the outcome */
    QRT_TRANSACTION_PRECOMMITTED = 6, /* three-phase commit: the node knows that all have voted yes */
    QRT_TRANSACTION_TERMINATING = 7,  /* three-phase commit: the node replaces a silent coordinator */
} qrt_transaction_state;

/* Details of QRT_KIND_STATE in protocols with a primary and backups; term: the view's epoch, index: its version. */
typedef enum qrt_view_change {
    QRT_VIEW_GRANTED = 16,   /* value: how many nodes are in sync */
    QRT_BACKUP_REMOVED = 17, /* peer */
    QRT_BACKUP_ADDED = 18,   /* peer */
} qrt_view_change;

typedef struct qrt_event {
    int64_t time; /* ns since the run began */
    uint16_t node, group;
    uint8_t kind;   /* qrt_kind */
    uint8_t detail; /* by kind */
    uint16_t peer;  /* node or client; clients are QRT_CLIENT + 1, 2, ... */
    uint64_t term, index, link, value;
} qrt_event;

enum { QRT_CLIENT = 0x8000 }; /* higher node ids are clients */

QRT_API const char *qrt_kind_name(uint8_t kind);       /* of an event; static */
QRT_API const char *qrt_message_name(uint8_t message); /* the detail of a send or receive; static */
QRT_API const char *qrt_role_name(uint8_t role);

typedef struct qrt_trace qrt_trace; /* a snapshot that never changes */

typedef struct qrt_columns {
    size_t count;
    uint64_t first; /* the number of the first event that is kept */
    const int64_t *time;
    const uint16_t *node, *group, *peer;
    const uint8_t *kind, *detail;
    const uint64_t *term, *index, *link, *value;
} qrt_columns;

QRT_API qrt_status qrt_cluster_hash(qrt_cluster *c, uint64_t *hash,
                                    uint64_t *events); /* equal runs have equal hashes */
QRT_API qrt_status qrt_cluster_trace(qrt_cluster *c, qrt_trace **out);
QRT_API void qrt_trace_free(qrt_trace **t);
/* These two give the `count` and `first` of the columns, without making the columns. */
QRT_API size_t qrt_trace_count(const qrt_trace *t);
QRT_API uint64_t qrt_trace_first(const qrt_trace *t);
/* The first call copies the events into the columns, which live as long as t. */
QRT_API const qrt_columns *qrt_trace_columns(const qrt_trace *t);
QRT_API size_t qrt_trace_line(const qrt_trace *t, size_t i, char *out, size_t size); /* event i as a line of text */

/* The same line of any event, without its trace. */
QRT_API size_t qrt_event_line(const qrt_event *event, char *out, size_t size);

/* The texts and pictures below belong to t, and live until the next such call.
 *
 * A space-time diagram (SVG) of at most 300 events around the event of that number. UINT64_MAX: around the first
 * violation, or else the last election. */
QRT_API const char *qrt_trace_svg(qrt_trace *t, uint64_t around);
/* The same of every event from number `first` to `last`, at most 300. */
QRT_API const char *qrt_trace_svg_between(qrt_trace *t, uint64_t first, uint64_t last);
/* As qrt_trace_svg, or, unless both times are 0, of all events between the two times. wide: for a slide, 1280 by 720
 * pixels on white, with text of at least 14 pixels; without times it shows as many events as fit. QRT_ERANGE: the times
 * are outside the run, or the events do not fit; the error says up to which time they do. */
QRT_API const char *qrt_trace_picture(qrt_trace *t, uint64_t around, int64_t from_ns, int64_t to_ns, bool wide);
/* The run as one HTML page that opens without a network: the verdict, every message, each node's state at every step.
 * around: as for qrt_trace_svg. events: the most that the page has, most of them before that event (0: 200,000, which
 * is also the limit). */
QRT_API const char *qrt_trace_page(qrt_trace *t, uint64_t around, uint64_t events);
/* The same, compared with another run: the first event that differs, and what followed in both. other NULL: the same
 * run without the mistake that is switched on; qrt_trace_page has that too. */
QRT_API const char *qrt_trace_page_beside(qrt_trace *t, qrt_trace *other, uint64_t around, uint64_t events);
/* The same with the simulator in it: at any step the user can continue the run as in the page of qrt_play_page.
 * QRT_EUNSUPPORTED: this build has no such page, or it cannot repeat this run; the error says why. */
QRT_API const char *qrt_trace_page_play(qrt_trace *t, qrt_trace *other, uint64_t around, uint64_t events);
/* Allows calls of the callbacks of your own protocol or state machine for as long as t lives. qrt_trace_page then
 * runs the simulation again, and shows what your nodes hold and say, as for built-in protocols. */
QRT_API qrt_status qrt_trace_callable(qrt_trace *t);
/* A page in which the user clicks a cluster's nodes, messages and links, as one HTML file that opens without a network.
 * It runs the simulator itself. It begins with this protocol and these options, for up to 25 nodes. touches (NULL:
 * none): the actions on the cluster, in the format of "touch=" in the page's URL. The option "challenge" names one of
 * the page's challenges instead, which has its own cluster. QRT_EUNSUPPORTED: this build has no such page.
 * Thread-local. */
QRT_API const char *qrt_play_page(const char *protocol, const qrt_option *options, size_t count, const char *touches);
/* Answers a request of that page, which then shows and steers this cluster. Both are JSON objects:
 *   {"ask": "page"}     {"html"}: the page without a simulator. Pass on each request that it sends, and its answer
 *   {"ask": "script"}   {"script"}: the cluster's run as a script; "language" is "python" or "lua"
 * The other requests belong to the page of this build (docs/internals/play.md), and may change the cluster as
 * qrt_cluster_rollback does. A request that fails has the answer {"error", "status"}. */
QRT_API const char *qrt_cluster_play(qrt_cluster *c, const char *request);
/* The cluster's events from number `first` on, in words, for following a run in progress. Only new events cost time.
 *   [{"number","time" (seconds),"node","kind" ("send"),"peer","detail","term","index" (as in qrt_event),"message" (for
 *   messages: "#10000000005", as qrt_trace_line names them),"says","all" (in short, and with every field of a message),
 *   "look" ("good"|"bad"|""),"life" (from then on: "up"|"stands"|"leads"|"down"|"guest"|"asks"; "": as before),
 *   "topic","fields" (the node's fields that change: {"term": "3"}),"step","part","side" (its place in a diagram:
 *   docs/guides/plots.md),"type","hue" (of a message that is sent: its kind, and its colour in qrt_look)}]
 * Message contents are recorded from the first call on. For earlier messages the run is repeated to get them. */
QRT_API const char *qrt_cluster_tell(qrt_cluster *c, uint64_t first);
/* The messages of a simulated cluster that are under way, in the order in which they arrive:
 *   [{"from","to","sent","arrives" (seconds; null: it waits for a paused node),"message","says","all"}] */
QRT_API const char *qrt_cluster_under_way(qrt_cluster *c);
/* The timers that are set in a simulated cluster, by node:
 *   [{"node","timer" (its number),"name" (null in a built-in protocol),"due" (seconds; past, if it is held)}] */
QRT_API const char *qrt_cluster_timers(qrt_cluster *c);
/* The ballots in which a value was asked for or accepted, in the order of their first messages:
 *   [{"group","instance","ballot","round","node","value","quorum","time","proposed"}]
 *   node: the proposer; value: hash of the value (hexadecimal); quorum: the acceptors that accepted it, ascending;
 *   time: seconds until enough acceptors had accepted it for the value to be chosen, null: never; proposed: the value
 *   as text, null: not known. Needs the whole trace recorded. */
QRT_API const char *qrt_trace_ballots(qrt_trace *t);
/* When the logs of all nodes, or the decisions that they knew, were the same: [{"time","same"}], with the start, each
 * change and the last event, in seconds. Empty if the protocol replicates and decides nothing. Needs the whole trace
 * recorded. */
QRT_API const char *qrt_trace_agreement(qrt_trace *t);
/* The likely cause of a violation in a shrunk run of your own protocol, in one sentence.
 *   {"text","event" (the number of the event to draw),"faults":[texts],"restarts":[{"node","time","before","after"}]} */
QRT_API const char *qrt_trace_cause(qrt_trace *t, const char *property);

/* --- Looking into nodes ----------------------------------------------------------------------- */

/* What a node that is up holds now. Asking changes nothing. Not for standalone nodes.
 *
 * The log's entries from index `first` (0: its first) to `last` (0: its last), in protocols that decide or replicate:
 *   {"committed","applied","entries":[{"index","term","committed","kind":"command"|"value"|"leader"|"session"|
 *   "sessions"|"members","says" ("put x = 1"),"operation","key","value"}]}; at most 100,000 entries or 16 MiB.
 * "columns" names the fields to print, among them the protocol's own for index and term, such as "slot". */
QRT_API const char *qrt_cluster_log(qrt_cluster *c, uint16_t node, uint64_t first, uint64_t last);
/* The value that the node's state machine has under a key. The register and the counter take no key; your own machine
 * takes a command. Where the protocol decides values: the value that the node knows to be decided in the instance of
 * that number. QRT_ENOTFOUND: there is nothing. QRT_ECONFLICT: a node of a versioned store has siblings. */
QRT_API qrt_status qrt_cluster_value(qrt_cluster *c, uint16_t node, const uint8_t *key, size_t key_size,
                                     const uint8_t **data, size_t *size);
/* The state of a node of your own protocol, as qrt_script.save gives it. */
QRT_API qrt_status qrt_cluster_state(qrt_cluster *c, uint16_t node, const uint8_t **data, size_t *size);
/* A hash of the state, without absolute times: equal for a fork and its parent as long as both have done the same. */
QRT_API qrt_status qrt_cluster_fingerprint(qrt_cluster *c, uint64_t *fingerprint);

/* What is wrong, from what nodes hear of each other (option `detector`) and report of themselves: {"healthy": bool,
 * "text": one line for each finding, "findings": [{"what": "dead" | "cut" | "slow" | "losing" | "failing" | "full" |
 * "skewed", "node": the node at fault, or null, "from": [..], "to": [..], "both": bool, "text"}]}. */
QRT_API const char *qrt_cluster_diagnose(qrt_cluster *c);
/* Load, keys and bytes of each shard and node, and the moves that would even out `by`: "load" (or NULL), "keys" or
 * "bytes". {"by", "shards": [..], "nodes": [..], "moves": [{"slot", "from", "to", ..}], ..}: see
 * docs/guides/shards.md. */
QRT_API const char *qrt_cluster_balance(qrt_cluster *c, const char *by);
/* With repair=ask: the question that the cluster has for you: {"node": 0 for no question, "what": as in
 * qrt_cluster_diagnose, "runs", "tried", "text"}. Calls that run the cluster in slices return QRT_MORE at a new
 * question. It remains open until you answer it or the trouble is over. */
QRT_API const char *qrt_cluster_ill(qrt_cluster *c);
/* The answer: "restart", "replace", "hand-over", or "none" to be asked again a second later. QRT_ENOTFOUND: the
 * question is no longer open. */
QRT_API qrt_status qrt_cluster_repair(qrt_cluster *c, uint16_t node, const char *act);

/* --- Leaders, members, snapshots -------------------------------------------------------------- */

/* Each of these runs the cluster until the change is done or the time has come. QRT_MORE: call again with the same
 * arguments. The last argument must be 0 before the first call; between calls, it holds their progress.
 *
 * The leader hands over to node `to`; 0: to the first node that can take over. In the end *leader is the new leader.
 * QRT_EFAILED: another node became the leader; the error says why. QRT_EUNSUPPORTED: this protocol cannot transfer
 * leadership. */
QRT_API qrt_status qrt_cluster_transfer(qrt_cluster *c, uint16_t to, int64_t until_ns, uint16_t *leader);
/* Every node that is up saves a snapshot of what it has applied, as it also does by itself from time to time. In the
 * end all of them have durable snapshots up to *index. */
QRT_API qrt_status qrt_cluster_checkpoint(qrt_cluster *c, int64_t until_ns, uint64_t *index);

typedef enum qrt_change {
    QRT_CHANGE_ADD = 2,     /* the next spare joins as a learner */
    QRT_CHANGE_PROMOTE = 3, /* a learner votes as soon as it has caught up */
    QRT_CHANGE_REMOVE = 4,  /* for good: its id is not used again */
} qrt_change;
/* Changes the members, in clusters with the option spares. nodes: the nodes to promote or remove, all at once; empty
 * with ADD. In the end *node is the node that ADD has added. QRT_EBUSY: another change is under way. */
QRT_API qrt_status qrt_cluster_change(qrt_cluster *c, qrt_change what, const uint16_t *nodes, size_t count,
                                      int64_t until_ns, uint16_t *node);

/* --- State machines of your own --------------------------------------------------------------- */

typedef struct qrt_reply qrt_reply;                                         /* where a callback puts its answer */
QRT_API void qrt_reply_put(qrt_reply *r, const uint8_t *data, size_t size); /* appends a copy */
/* The callback failed; text (copied) says how. The node that ran it crashes and reports the text. */
QRT_API void qrt_reply_raise(qrt_reply *r, const char *text);

/* Within snapshot: whether a child process may write it, so that the node keeps running meanwhile. If so, call fork(),
 * then qrt_reply_forked with its result, in both processes. The child writes the snapshot and returns; the parent
 * returns at once. */
QRT_API bool qrt_reply_forks(const qrt_reply *r);
QRT_API void qrt_reply_forked(qrt_reply *r, int64_t child);
/* Within snapshot: for how many more nanoseconds of processor time a live node can wait; INT64_MAX: no limit. From 0
 * down, the callback may give up with qrt_reply_raise. The node then goes on, and asks again if it needs the bytes. */
QRT_API int64_t qrt_reply_time_left(const qrt_reply *r);
/* Within `save` of qrt_exact: what a standalone node does with the bytes, as bits. 0: it only takes their hash.
 * Within `snapshot`, QRT_SAVE_FIELDS says that an inventory alone will do, by which errors name a field. A machine that
 * answers with its snapshot instead is not asked so again. */
enum { QRT_SAVE_KEPT = 1, QRT_SAVE_COMPARED = 2, QRT_SAVE_FIELDS = 4 };
QRT_API uint32_t qrt_reply_purpose(const qrt_reply *r);

/* Your state machine. It must be deterministic: the same commands give the same answers.
 *
 * Threads: a simulated cluster calls it only on the thread that runs the cluster. The nodes of a live cluster call it
 * on their own threads, at the same time: lock what their machines share, the context too. One machine is called by
 * one thread at a time, though not always by the same. A callback that calls its own cluster gets QRT_EBUSY.
 *
 * This struct has no size field and never grows. New callbacks will come with a new struct and a new function. */
struct qrt_machine {
    const char *name;                  /* standalone nodes must agree on it: put a version into it, "bank 2" */
    void *context;                     /* passed to every callback */
    uint64_t (*create)(void *context); /* a new machine; returns its id, not 0 */
    void (*destroy)(void *context, uint64_t machine);
    void (*apply)(void *context, uint64_t machine, uint64_t index, const uint8_t *command, size_t size,
                  qrt_reply *reply);
    void (*query)(void *context, uint64_t machine, const uint8_t *command, size_t size, qrt_reply *reply);
    void (*snapshot)(void *context, uint64_t machine, qrt_reply *reply);
    void (*restore)(void *context, uint64_t machine, const uint8_t *snapshot, size_t size, qrt_reply *reply);
};

/* Exact snapshots (format 2), for a machine whose `snapshot` loses something, such as an order, and cannot change
 * because other nodes compare its bytes. The callbacks get the machine's context.
 *
 * Nodes call `save` instead of `snapshot`. Standalone nodes still compare the bytes of `snapshot` until all members have
 * these callbacks. */
typedef struct qrt_exact {
    /* As `snapshot`, with qrt_reply_forks. Equal states give equal bytes, which differ from any of `snapshot`.
     * If they end with "\n#values " and 16 characters, standalone nodes compare only these characters.
     * All three callbacks may end their reply with an inventory: see docs/reference/c-api.md. */
    void (*save)(void *context, uint64_t machine, qrt_reply *reply);
    /* Takes the place of `restore`, for the bytes of `save` and of `snapshot`. */
    void (*load)(void *context, uint64_t machine, const uint8_t *snapshot, size_t size, qrt_reply *reply);
    /* The simulator calls it after commands, or `save` if it is NULL: raises if `save` would. Returns the bytes of state
     * read; the more, the rarer the calls. */
    uint64_t (*check)(void *context, uint64_t machine, qrt_reply *reply);
    qrt_machine before; /* set by qrt_machine_exact */
} qrt_exact;
/* Adds exact snapshots to a machine whose callbacks and context are set. Call it once. `exact` must live as long as you
 * pass that machine to functions. */
QRT_API void qrt_machine_exact(qrt_machine *machine, qrt_exact *exact);

/* How to start the program of one node, in a live cluster whose nodes are processes (transport ipc or tcp).
 * Everything is copied. */
typedef struct qrt_launch {
    /* The program (looked for in PATH) and its arguments, ended by NULL. NULL: simulated clusters only. */
    const char *const *argv;
    const uint8_t *cargo; /* bytes that the program can read from descriptor 7 (/proc/self/fd/7) */
    size_t cargo_size;
} qrt_launch;

/* As qrt_cluster_new, but your machine is called on no thread other than the caller's: if the cluster is live, each
 * node is a process, which calls qrt_node_machine with the same machine. */
QRT_API qrt_status qrt_cluster_new_machine(qrt_cluster **out, const char *protocol, const qrt_option *options,
                                           size_t count, const qrt_machine *machine, const qrt_launch *launch);
/* In a process that a live cluster has started: runs one node with that machine, on this thread, until the cluster
 * ends it. Returns an exit code if it cannot. */
QRT_API int qrt_node_machine(const qrt_machine *machine);

/* --- Protocols of your own -------------------------------------------------------------------- */

/* A node of your protocol, while one of its callbacks runs. The functions say what the node wants done. A step may ask
 * for at most 10,000 effects and 4 MiB, a message may have 512 KiB; more than that, or a call that makes no sense,
 * crashes the node as qrt_ctx_raise does. Sends, answers and decisions wait until what the node persisted before them
 * is durable. */
typedef struct qrt_ctx qrt_ctx;
enum { QRT_MESSAGE_MAX = 524288 }; /* bytes of a message, a record or an answer */
QRT_API void qrt_ctx_send(qrt_ctx *x, uint16_t to, const uint8_t *data, size_t size); /* to 0: all others */
/* Sends without waiting for the disk: for messages that are right before the state is durable, or to show a mistake. */
QRT_API void qrt_ctx_send_now(qrt_ctx *x, uint16_t to, const uint8_t *data, size_t size);
QRT_API void qrt_ctx_timer(qrt_ctx *x, const char *name, int64_t delay_ns); /* INT64_MAX: clears it */
QRT_API void qrt_ctx_persist(qrt_ctx *x, const uint8_t *data, size_t size); /* replaces what was persisted before */
QRT_API void qrt_ctx_answer(qrt_ctx *x, uint64_t ticket, qrt_status status, uint16_t leader, uint64_t term,
                            uint64_t index, const uint8_t *data, size_t size); /* ends a proposal made at this node */
/* Decides those bytes in an instance or transaction. outcome: 0; for a transaction 1 commit, 2 abort. */
QRT_API void qrt_ctx_decide(qrt_ctx *x, uint64_t instance, uint64_t ballot, uint8_t outcome, const uint8_t *data,
                            size_t size);
/* Writes an event into the trace, for checkers and readers. kind: one that protocols emit (term to caught-up, note,
 * ballot, decide, state, broadcast to replica; within the callback start also start, which says what came back). qrt_cluster_status and
 * conditions also use role (peer: the leader), term and commit. */
QRT_API void qrt_ctx_note(qrt_ctx *x, uint8_t kind, uint8_t detail, uint16_t peer, uint64_t term, uint64_t index,
                          uint64_t link, uint64_t value);
/* The arguments of qrt_ctx_note for a kind and a detail by their names: "vote" and "yes". detail NULL: 0. A name of
 * your own, as the kind or as the detail of "note", "state" or "role", gives a qrt_named, with the name in `link`.
 * QRT_ENOTFOUND: the name looks like a misspelt one, or the kind has no such detail. */
typedef enum qrt_named { QRT_NAMED_ROLE = 254, QRT_NAMED_NOTE = 255 } qrt_named;
QRT_API qrt_status qrt_note_numbers(const char *kind, const char *detail, uint8_t *kind_number, uint8_t *detail_number,
                                    uint64_t *link);
/* Lets explanations show a value of which a decision or a note has only the hash. encoded: it is CBOR, not a string. */
QRT_API void qrt_ctx_show_value(qrt_ctx *x, const uint8_t *data, size_t size, bool encoded);
/* For bindings. In a watched step, report each call of the real clock, of a global random generator or of sleep. Results
 * then warn of it. call: "time.time"; place: "node.py, line 7"; source: that line, or ""; lua: the language of the cure. */
typedef enum qrt_impurity {
    QRT_IMPURE_CLOCK = 0,
    QRT_IMPURE_RANDOM = 1,
    QRT_IMPURE_SLEEP = 2,
    QRT_IMPURE_POP = 3, /* in any step of model checking: the node's state does not decide what the call returns */
} qrt_impurity;
QRT_API bool qrt_ctx_watched(qrt_ctx *x);
QRT_API void qrt_ctx_impure(qrt_ctx *x, qrt_impurity what, const char *call, const char *place, const char *source,
                            bool lua);
/* Reports the nodes that vote, as far as this node knows: "[1, 2, 4]". A campaign's liveness test leaves a quorum of
 * them running. It holds until the next report or a crash, and is no event of the trace. */
QRT_API void qrt_ctx_voters(qrt_ctx *x, const char *ids_json);
/* Within propose: the client that proposes, and the number of its request. A client that gets no answer sends its
 * request again, and the network may duplicate it: both numbers are then the same, and a protocol that must not execute
 * a request twice remembers them. Session 0: the caller of qrt_cluster_propose, which sends nothing again. */
QRT_API uint64_t qrt_ctx_session(const qrt_ctx *x);
QRT_API uint64_t qrt_ctx_sequence(const qrt_ctx *x);
/* Within propose, if judged_by names operations ("read write cas"): a client's operation on the register; 0: a
 * proposal. Answer QRT_OK, a read with the value; QRT_ENOTFOUND: nothing was written yet; QRT_ECAS: the register has
 * another value. */
QRT_API qrt_status qrt_ctx_command(const qrt_ctx *x, qrt_command *command);
/* Within `propose`: whether the value is a transaction, which a script with "durable" gets if atomic-commit judges it.
 * That is CBOR: [{"node": 2, "task": "pay", "vote": "yes"}, ...]. */
QRT_API bool qrt_ctx_is_transaction(const qrt_ctx *x);
/* For a script that changes rules of a paper: marks that the rule has answered otherwise than the paper's, or else that
 * the script's own version of it runs. */
QRT_API void qrt_ctx_changed_rule(qrt_ctx *x, const char *rule, bool differs);
/* Why such a script must not have a name that nothing uses; "": it may. rules: the paper's, with spaces between them.
 * Thread-local. */
QRT_API const char *qrt_misspelt_rule(const char *script, const char *name, const char *rules);
/* With the option workload, requests come through propose with the ticket 0. The value is a JSON object with "type",
 * "client" and "msg_id". Any node may reply. answer: the one value of the reply, as JSON. */
QRT_API void qrt_ctx_reply(qrt_ctx *x, const char *client, uint64_t msg_id, const char *answer);
/* error: a name such as "abort", or a code. leader: the node that the client is to ask next time, or 0. */
QRT_API void qrt_ctx_error(qrt_ctx *x, const char *client, uint64_t msg_id, const char *error, const char *text,
                           uint16_t leader);
/* Sends a JSON object to "lin-kv", "seq-kv", "lww-kv" or "lin-tso". The answer comes through propose with the ticket
 * 0: one line of JSON, a line feed, and then `data` again. */
QRT_API void qrt_ctx_call(qrt_ctx *x, const char *service, const char *body, const uint8_t *data, size_t size);
QRT_API bool qrt_ctx_is_neighbor(qrt_ctx *x, uint16_t node); /* by the option topology */
/* Signatures that a node cannot forge with these functions; they are a model, and no cryptography. Within propose,
 * qrt_ctx_sign_request gives a workload's request the signature of the clients, who are the signer 0. */
QRT_API int64_t qrt_ctx_sign(qrt_ctx *x, const uint8_t *data, size_t size);
QRT_API int64_t qrt_ctx_sign_request(qrt_ctx *x, const uint8_t *data, size_t size);
QRT_API bool qrt_is_signed(int64_t signer, const uint8_t *data, size_t size, int64_t signature);
/* Within message: no correct node sends these bytes. The message counts as dropped. */
QRT_API void qrt_ctx_reject(qrt_ctx *x);
QRT_API uint64_t qrt_ctx_random(qrt_ctx *x);            /* 64 bits of the node's own random stream */
QRT_API uint64_t qrt_ctx_below(qrt_ctx *x, uint64_t n); /* one such draw, below n (0: 2^64); a search tries each */
QRT_API int64_t qrt_ctx_mono(qrt_ctx *x);               /* the node's monotonic clock, ns: it never jumps */
QRT_API int64_t qrt_ctx_wall(qrt_ctx *x);               /* the node's wall clock, ns */
/* qrt_ctx_mono and qrt_ctx_timer in seconds. When a timer that was set to `deadline - qrt_ctx_now(x)` fires,
 * `qrt_ctx_now(x) >= deadline` holds, despite the rounding of doubles. */
QRT_API double qrt_ctx_now(qrt_ctx *x);
QRT_API void qrt_ctx_timer_seconds(qrt_ctx *x, const char *name, double seconds);
/* Sets a timer to a uniformly random delay within a range, such as "150ms..300ms". */
QRT_API qrt_status qrt_ctx_timer_range(qrt_ctx *x, const char *name, const char *range);
QRT_API void qrt_ctx_raise(qrt_ctx *x, const char *text); /* the node's code failed: it crashes and reports the text */
QRT_API uint64_t qrt_hash(const uint8_t *data, size_t size); /* the hash of proposed and decided bytes in events */

/* Your protocol. Nodes must be deterministic: the same calls give the same effects. The callbacks are called only on
 * the thread that runs the cluster; they cannot call the cluster. node: the number that create returned.
 * This struct has no size field and never grows. New callbacks will come with a new struct and a new function. */
typedef struct qrt_script {
    const char *name;
    const char *judged_by; /* names of checkers, or of protocols whose checkers to use; NULL: "consensus" */
    /* What it tolerates: JSON with the fields of qrt_protocols and "byzantine", or NULL. The field "clients" gives
     * options of workloads other defaults, as text: {"workload": "broadcast"}; "source" says where. */
    const char *fault_model;
    void *context; /* passed to every callback */
    /* Makes a node and returns its number, or 0 if it cannot. peers: the other members. */
    uint64_t (*create)(void *context, uint16_t id, const uint16_t *peers, size_t count);
    void (*destroy)(void *context, uint64_t node);
    void (*save)(void *context, uint64_t node, qrt_reply *reply); /* its whole state, as deterministic bytes */
    void (*load)(void *context, uint64_t node, const uint8_t *state, size_t size, qrt_reply *reply);
    void (*describe)(void *context, uint64_t node, qrt_reply *reply); /* its state as a line of text */
    /* how: qrt_start. stored: what the node persisted last and still has; NULL: nothing. */
    void (*start)(void *context, uint64_t node, qrt_ctx *x, uint8_t how, const uint8_t *stored, size_t size);
    void (*message)(void *context, uint64_t node, qrt_ctx *x, uint16_t from, const uint8_t *data, size_t size);
    void (*timer)(void *context, uint64_t node, qrt_ctx *x, const char *name);
    void (*propose)(void *context, uint64_t node, qrt_ctx *x, uint64_t ticket, const uint8_t *value, size_t size);
    /* With the option detector: the node begins or ceases to suspect that peer. NULL: the node is not told. */
    void (*opinion)(void *context, uint64_t node, qrt_ctx *x, uint16_t peer, bool suspected, double suspicion);
    /* Live clusters: how to start the program of one node, which calls qrt_node_main with the same script. Both are
     * copied. */
    const char *const *launch; /* program (looked for in PATH) and arguments, ended by NULL; NULL: simulated only */
    const uint8_t *cargo;      /* bytes that the program can read from descriptor 7 (/proc/self/fd/7) */
    size_t cargo_size;
} qrt_script;

/* For bindings: what a user's function has returned. One rule reads it (docs/reference/specification.md). Each
 * comes with a text, which is named here. */
typedef enum qrt_returned {
    QRT_RETURNED_TRUE,
    QRT_RETURNED_FALSE,          /* the reason, if it gave one */
    QRT_RETURNED_TRUTHY,         /* a number, a container or another object, as text */
    QRT_RETURNED_FALSY,          /* the same, if the language takes it for false */
    QRT_RETURNED_TEXT,           /* that text */
    QRT_RETURNED_ASSERTION,      /* one has failed: its message */
    QRT_RETURNED_ERROR,          /* "NAME() raised TYPE: ..." */
    QRT_RETURNED_MISUSE,         /* it did what it must not, such as change a node: the whole message */
    QRT_RETURNED_GENERATOR,      /* the function's file and line */
    QRT_RETURNED_PAIR,           /* that begins with false; likewise */
    QRT_RETURNED_NOTHING,        /* from a function that can also return a computed value */
    QRT_RETURNED_NONE_HOLDS,     /* nothing, from one that can only assert or return a complaint */
    QRT_RETURNED_NONE_VALUE = 13 /* nothing, from one that can also return true */
} qrt_returned;
/* Within a callback `judge`: the text in the reply belongs to this answer. */
QRT_API void qrt_reply_returned(qrt_reply *r, qrt_returned what);
/* Within an extension's `judge`: whether to compare the nodes before and after the user's function, to see that it only
 * reads them. That takes longer than a step, so most runs of a campaign do it only in their first calls. */
QRT_API bool qrt_reply_compares(const qrt_reply *r);
/* Within an extension's `attributes`: names with spaces between them, or NULL if the fields are for people. Reply with
 * the values of these attributes as a list in CBOR, with null for one that the node lacks. Only a script whose
 * fault_model has "durable": [names] is asked so. Its `start` gets these attributes as a map in `stored`. Maps keep
 * their order there, and lists their heads; Python gives a tuple the head of 9 bytes.
 * If qrt_reply_compares is true, you may give a value's change since your last reply for that node instead:
 *   undefined                     no change
 *   [undefined, 3, [items]]       a list keeps its first 3 items, and these follow
 *   [undefined, [keys], {pairs}]  a map loses these keys, and then gets these pairs; new keys come last */
enum { QRT_DURABLE_MAX = 67108864 }; /* bytes of that reply, and of a node's durable attributes */
QRT_API const char *qrt_reply_wanted(const qrt_reply *r);
/* Within an extension's `judge`: what qrt_ctx_now would give a handler of that node now, or qrt_ctx_wall in seconds. NaN
 * elsewhere, for a node that is down, and in model checking, which then ends with QRT_EUNSUPPORTED. */
QRT_API double qrt_judged_clock(uint16_t node, bool wall);
/* Within a script's `save`, in model checking: whether the checker has this state already. Then `save` need not reply,
 * and `describe` is not called. Nodes with equal keys must get equal bytes from both; equal nodes may have different
 * keys. */
QRT_API bool qrt_reply_known(qrt_reply *r, const uint8_t *key, size_t size);
/* Within a script's `save`, in model checking: the state has a collection whose order differs between processes, such as
 * a set of strings. The result then says that this order was not varied. */
QRT_API void qrt_reply_unordered(qrt_reply *r);
/* Says where your code has failed, right before this thread reports that failure. Shrinking then keeps the same type
 * and place, which may be any strings. type: of the exception; NULL: an assertion has failed. */
QRT_API void qrt_failed_at(const char *type, const char *place);
/* Describes the same failure for qrt_cluster_raised. place: the file and the line, for people. Each may be NULL. */
QRT_API void qrt_failed_with(const char *function, const char *type, const char *message, const char *place);
/* What violates a campaign's property that gave this answer; "": it holds. Thread-local. */
QRT_API const char *qrt_returned_violation(const char *property, qrt_returned what, const char *text);

/* What a protocol may have besides. Its callbacks get the script's context, and each may be NULL. */
typedef struct qrt_extension {
    /* What must hold (docs/guides/specification.md), or NULL: {"invariants": [names], "eventually": [names],
     * "sometimes": [names], and so for "must_reach", "steps" and "leads_to"; "settle": "5s", "deadlock": false}.
     * qrt_arguments also lists "places", which messages use. */
    const char *specification;
    /* Judges a name. They count from 0 in that order, each "leads_to" twice. nodes: by id - 1, 0 if down or Byzantine;
     * for "steps" those before, then after. A text in reply says why it is false. qrt_reply_raise violates it. */
    void (*judge)(void *context, uint32_t claim, const uint64_t *nodes, size_t count, qrt_reply *reply);
    /* Gives a new node the state of another one. Then only live clusters call `load`. */
    void (*copy)(void *context, uint64_t node, uint64_t from, qrt_reply *reply);
    /* The node's fields for people: name, NUL, text, NUL, and so on. "state.x" is a part of what `describe` gives. */
    void (*attributes)(void *context, uint64_t node, qrt_reply *reply);
    /* The sequential model of "operations" in fault_model: {"push": {"value": "unique"}, "add": {"n": [1, 2]}}. Executes
     * a call, such as {"type": "push", "value": 3}, in a state; the first state has no bytes. Reply with the result as
     * one line of JSON, a line feed, and the next state. */
    void (*model)(void *context, const char *call, const uint8_t *state, size_t size, qrt_reply *reply);
    qrt_script before; /* set by qrt_script_extend */
} qrt_extension;
/* Adds the extension to a script whose callbacks and context are set. Call it once. The extension must live as long as
 * you pass that script to functions. */
QRT_API void qrt_script_extend(qrt_script *script, qrt_extension *extension);
/* The number that `create` gave to a running node; else 0. For a live node it is that of a copy in this process, which
 * `load` has filled, and which lasts until the next such call or check. A reply from `load` says what the copy lacks. */
QRT_API qrt_status qrt_cluster_own(qrt_cluster *c, uint16_t node, uint64_t *number);

/* As qrt_cluster_new, with your own protocol. The struct is copied; its callbacks and context must outlive the
 * cluster. If the cluster is live, each node is a process (transport ipc or tcp), started as `launch` says. */
QRT_API qrt_status qrt_cluster_new_script(qrt_cluster **out, const qrt_script *script, const qrt_option *options,
                                          size_t count);
/* The same as qrt_node_machine, for a node that runs that script. */
QRT_API int qrt_node_main(const qrt_script *script);

/* Makes a program the nodes of simulated clusters (docs/reference/programs.md): {"command": [path, arguments...],
 * "environment": {name: text}, "folder"}; only the command is required. Gives a name, which stands wherever that of a
 * built-in protocol does, and is valid until this process ends. Warns if this host has no virtual time. */
QRT_API const char *qrt_program(const char *program_json);
/* The same for a server that talks TCP (docs/reference/servers.md): {"file": "etcd.toml"}, or the fields of such a
 * file. Fails if this host has no virtual time. */
QRT_API const char *qrt_server(const char *server_json);

/* --- Standalone nodes ------------------------------------------------------------------------- */

/* Connects as a client to a cluster of standalone nodes (quorate-node run), on any hosts. file: the
 * cluster file. key: the file of the client's secret key; NULL: the cluster has no keys, or the folder keys/ beside
 * the file has those of one client alone. The handle does what a client of a live cluster can do: leader, status,
 * inspect, propose, clients, loads, conditions, faults. QRT_EDENIED: the key has no right to that. The trace has only
 * the client's own events. */
QRT_API qrt_status qrt_connect(qrt_cluster **out, const char *file, const char *key);
/* The history of a connection has only its latest operations, up to 8 MiB. After this call it drops none. */
QRT_API qrt_status qrt_cluster_keep_history(qrt_cluster *c);
/* Asks one node: {"ask": "status"} gives {"node"}; {"ask": "trace", "last": 50} gives {"events"}; {"ask": "stop"}
 * stops the node once everything is on its disk, and returns when its process has ended. */
QRT_API const char *qrt_node_ask(qrt_cluster *c, uint16_t node, const char *question_json);
/* Makes keys for the nodes and clients of the file that have none; or new keys for `name` ("n2" is node 2), unless it
 * is NULL. Secret keys go to keys/NAME.key beside the file, public keys into the file. [{"name","public","file"}];
 * thread-local. */
QRT_API const char *qrt_keygen(const char *file, const char *name);
/* Runs that node of the cluster file in this process, as `quorate-node run` does. machine: your own, called on
 * another thread; NULL: the one that the file names. key: NULL, or the file of the node's secret key. lost_data: the
 * node catches up before it votes. Returns QRT_OK when a signal (TERM, INT) or an admin has stopped the node, or the
 * error that ended it. One at a time in a process. */
QRT_API qrt_status qrt_serve(const char *file, uint16_t node, const char *key, bool lost_data,
                             const qrt_machine *machine);

/* What a machine has to know of its earlier versions. */
typedef struct qrt_upgrade {
    /* The machine's state is that of the version `from` ("bank 1"): turns it into that of this version ("bank 2").
     * Called on every node at the same place of the log, once all nodes run this version. Until then this version
     * executes the commands on the earlier state, and must do what the earlier version did. */
    void (*migrate)(void *context, uint64_t machine, const char *from, qrt_reply *reply);
} qrt_upgrade;
/* The same for a machine that also takes over the data of its earlier versions. The name must end in a higher
 * number. */
QRT_API qrt_status qrt_serve_upgrade(const char *file, uint16_t node, const char *key, bool lost_data,
                                     const qrt_machine *machine, const qrt_upgrade *upgrade);
/* The same. Without `signals` it installs no handler for TERM, INT, HUP and PIPE, so only an admin stops the node. */
QRT_API qrt_status qrt_serve_signals(const char *file, uint16_t node, const char *key, bool lost_data, bool signals,
                                     const qrt_machine *machine, const qrt_upgrade *upgrade);

/* Writes all data of a running cluster into one file, everything acknowledged before the call included. The file is
 * written whole or not at all. c: made by qrt_connect with a key of the role admin. *progress must be 0 before the
 * first call. QRT_MORE: call again with the same arguments. */
QRT_API qrt_status qrt_backup(qrt_cluster *c, const char *file, uint64_t *progress);
/* Checks the checksums of a backup, and says what it holds. Thread-local. NULL: it is damaged, or has a newer format.
 *   {"cluster","protocol","machine","index","term","time","node","size","made_by","text"} */
QRT_API const char *qrt_backup_read(const char *file);
/* Makes the data folders of all nodes of that cluster file from a backup, and returns the same as qrt_backup_read;
 * thread-local. The cluster needs a different name than the old one had. NULL: nothing was made; the error says why. */
QRT_API const char *qrt_restore(const char *file, const char *backup);

/* --- Histories -------------------------------------------------------------------------------- */

typedef struct qrt_history qrt_history; /* the operations of clients, and their answers */

QRT_API qrt_status qrt_cluster_history(qrt_cluster *c, qrt_history **out); /* a snapshot of what its clients saw */
/* Recognises the format: events as EDN, JSON or Jepsen's log lines; our own JSON. Errors name line and column. */
QRT_API qrt_status qrt_history_parse(qrt_history **out, const char *text, size_t size);
QRT_API void qrt_history_free(qrt_history **h);
QRT_API size_t qrt_history_count(const qrt_history *h);
QRT_API const char *qrt_history_print(qrt_history *h, const char *format); /* "edn" or "json" */

/* Checks whether the history is linearizable. model: "cas-register", "append-kv", "kv", "counter" or "lock". initial:
 * the first value; NULL: nil; "any": unknown, and each key may have begun with another one. seconds, memory: as for
 * qrt_cluster_check. QRT_MORE: call again. QRT_OK: the check is complete, whatever it found. */
QRT_API qrt_status qrt_history_check(qrt_history *h, const char *model, const char *initial, double seconds,
                                     size_t memory);
/* The same for transactions, which have an isolation level. model: "list-append" or "rw-register"; or as above, with
 * isolation NULL ("kv" also judges a cluster's history that has transactions). isolation: "read-uncommitted",
 * "read-committed", "snapshot-isolation" or "serializable", each also with "strong-session-" or "strong-" before it;
 * "repeatable-read"; or "strict-serializable". NULL: the last one, which is also what qrt_history_check asks of
 * transactions. initial: the first value of every key, such as "nil", "0" or "[1 2]", or "any"; NULL: lists were empty,
 * and each register's first value is inferred. Their check takes about as long as parsing them: seconds and memory are
 * for the other models. model may also be a workload of Maelstrom or Jepsen, such as "broadcast" or "set-full". */
QRT_API qrt_status qrt_history_judge(qrt_history *h, const char *model, const char *isolation, const char *initial,
                                     double seconds, size_t memory);
/* The verdict of that check. If the last call returned QRT_MORE, this one finishes the check first. */
QRT_API qrt_status qrt_history_verdict(qrt_history *h, qrt_verdict *verdict);
/* {"verdict","seconds","operations","prefix","bad","event","line","explanation","key","partitions","states","order",
 *  "unread","evidence","judged"}
 *   evidence: how much was judged, such as "412 operations on 7 keys"; judged: that count; 0: nothing was judged.
 *   operations: how many the history has; bad: the number of the first that no order explains; event, line: where that
 *   one ends in the file, null if the file is not a list of events. "explained": as for a violated property in
 *   qrt_cluster_report, with numbers of operations. unread: the file's columns that were not understood, separated by
 *   commas.
 * For transactions also {"isolation","violates","anomalies": [{"name","violates","cycle","transactions": [{"number",
 *  "event","line","client","value"}],"reasons"}],"picture","exact"}
 *   isolation: the level asked for; violates: the weakest level that is violated, or null; anomalies: one of each kind,
 *   the worst first. cycle: each transaction comes before the next one, and the last before the first, for these
 *   reasons. picture: the worst anomaly as SVG. exact: false if "ok" rests on cycles alone, and may be wrong.
 * For a workload (docs/reference/consistency.md) also {"model","measures": {"availability", counts by their names,
 *  "stable-latencies"},"measured" (the same in words),"anomalies": [{"name","count","elements","text","operations":
 *  [{"number","event","line","client","node"}]}]} */
QRT_API const char *qrt_history_report(qrt_history *h);

/* What the history holds, for the report "operations": {"operations","clients","seconds" (null: it has no times),
 * "faults","functions": [{"f","ok","failed","unknown","pending","p50","p99","max"}]} */
QRT_API const char *qrt_history_summary(qrt_history *h);

/* --- Plots ------------------------------------------------------------------------------------ */

/* Throughput and latency over time, with faults and leaders (docs/guides/plots.md): of the whole run if both times are
 * 0, else between them. QRT_ERANGE: they are no part of the run. A cluster with fewer than 20 operations also has the
 * field "lanes", the layout of a picture of what each node did. Only that field depends on the option `record`. If both
 * times are -1, the result has the faults and leaders of the whole run, and no series or lanes.
 *   {"title","from","to","missing" (what is not known of this run, and why; ""),
 *    "faults": [{"fault" ("crash"),"says" ("crash n3"),"nodes","start","end","duration","ongoing"}],
 *    "leaders": [{"node","term","shard" (only with shards),"start","end","duration","ongoing"}],
 *    "times": the middles of equal steps; "throughput": {outcome: [operations a second that ended in each step]};
 *    null: none, also in the steps beside it, and the outcome is not "ok",
 *    "percentiles": {"p50","p99"}: of the successes that began in each step; null for fewer than five,
 *    "latency": {outcome: {"time","latency"}}: single operations, without those that others would cover}
 *   The outcomes are "ok", "aborted", "refused", "timed_out", "failed" (for another reason) and "unknown".
 *   What is ongoing has the end of the run as its "end". The fields
 *   "labels", "colours", "scale" and "strips" are the layout. The lists of faults and leaders are reports of these kinds.
 * The faults of a history are the entries of its nemesis. If it has no times, an event counts as a second. */
QRT_API const char *qrt_cluster_plot(qrt_cluster *c, int64_t from_ns, int64_t to_ns);
QRT_API const char *qrt_history_plot(qrt_history *h, int64_t from_ns, int64_t to_ns);
QRT_API const char *qrt_plot_svg(const char *plot_json); /* draws such a plot; thread-local */
/* The look of all pictures, for drawings of your own; thread-local:
 *   {"font", "light": {"fg": "#1b1f24", "hue1", ...}, "dark", "legend": {"leads": "leads", ...}} */
QRT_API const char *qrt_look(void);

/* --- Campaigns -------------------------------------------------------------------------------- */

typedef struct qrt_campaign qrt_campaign; /* many seeds; each runs a cluster under its own faults and is checked */

/* spec: {"protocol": "raft", "seeds": 1000, "first": 1, "nodes": 0, "bug": "", "plan": {..}, "jobs": 0,
 *        "outside": false, "damage": false, "changes": false, "events": 10000, "save": null,
 *        "options": {name: text, or [texts] to draw from}, "workload": {..}, "code": {..}, "grade": {..}}
 *   nodes 0: drawn, mostly 3 to 7; jobs 0: all cores; changes: members join and leave during a run; workload: its fields
 *   replace those of the clients' drawn workload; code: for programs that run their own code, copied into the file of
 *   every run.
 *   "seconds": no seed begins after that time. "fail_fast": the campaign ends with its first seed that fails.
 *   grade: see qrt_campaign_new_script. "aim": true: every seed aims its faults; false: none; by default some do.
 *   "reach": {"handlers": ["on_timer"], "messages": ["vote"]} of a script; the report's "unreached" has those that no
 *   seed reached.
 *   save: a folder for failing runs, which are written when they are found. In the end it has the first ten. "file" of
 *   an entry in the report names its file; "unsaved" says why there is no file; "saved" has remarks on the files. */
QRT_API qrt_status qrt_campaign_new(qrt_campaign **out, const char *spec_json);
QRT_API void qrt_campaign_free(qrt_campaign **c);
/* Runs the seeds. QRT_MORE until all have run. done and total may be NULL. */
QRT_API qrt_status qrt_campaign_run(qrt_campaign *c, uint64_t *done, uint64_t *total);
/* Ends the campaign early, once the seeds under way are done. Its report has the seeds that have run, and is not ok. */
QRT_API qrt_status qrt_campaign_stop(qrt_campaign *c);
QRT_API qrt_status qrt_campaign_shares(qrt_campaign *c, const char *variable); /* as qrt_cluster_shares */
/* Runs the seeds that are left, and returns when the verdict is known: the worst of all seeds, in the order violated,
 * stuck, unknown, ok. */
QRT_API qrt_status qrt_campaign_verdict(qrt_campaign *c, qrt_verdict *verdict);
/* {"seeds","violations":[{"seed","properties","time","run":{..}}],"stuck":[..],"properties":{name: violations},
 *  "judged":{name: how much},"evidence":{name: words},"why_unknown":{name: reason},"not_judged":{name: reason},
 *  "sometimes":{name: seeds},"ok","events","seconds","hash"}; of programs also "causes" (docs/reference/servers.md) */
QRT_API const char *qrt_campaign_report(qrt_campaign *c);

typedef struct qrt_campaign_row {                  /* one seed */
    uint64_t seed, hash, events, faults, violated; /* violated: bits of the report's first 64 properties */
    double seconds;
    uint16_t nodes, clients;
    uint8_t verdict; /* qrt_verdict */
} qrt_campaign_row;
QRT_API const qrt_campaign_row *qrt_campaign_rows(const qrt_campaign *c, size_t *count); /* in the order of seeds */

/* A campaign over your own protocol (script NULL: the spec's). qrt_campaign_run and qrt_campaign_verdict run its seeds
 * on your thread. To check properties of your own, run each seed yourself: qrt_campaign_next gives a cluster (NULL: all
 * seeds have run); qrt_cluster_replay_run takes it to its end; qrt_cluster_judge adds your verdicts;
 * qrt_campaign_enter enters it; then free it. One qrt_campaign_run before each seed only says how many are done. */
QRT_API qrt_status qrt_campaign_new_script(qrt_campaign **out, const qrt_script *script, const char *spec_json);
/* The same with your own state machine. "commands" and "queries" of the workload say what clients send to it. */
QRT_API qrt_status qrt_campaign_new_machine(qrt_campaign **out, const qrt_machine *machine, const char *spec_json);
QRT_API qrt_status qrt_campaign_next(qrt_campaign *c, qrt_cluster **out);
QRT_API qrt_status qrt_campaign_enter(qrt_campaign *c, qrt_cluster *run);
/* With "grade" in its spec, such a campaign gives points for each property of your own protocol:
 *   {"points": {property: number, default 1}, "properties": [names of your own], "secret": text from which the seeds
 *    are derived, "first": 1, "step": 1 (of the seeds' numbers; the spec's own "first" is then 0), "name": what is
 *    graded, "unheard": [handlers that nothing calls], "unloaded": why there is nothing to run,
 *    "evidence": {property: the least that earns its points}, "exam": true if a lecturer has set checkers and faults,
 *    "several": true if points may name checkers of other hand-ins, "scenarios": [{"name","runs","violated":{property:
 *    text}}] that you have run, "stopped": {"why": "time", "run", "loop", "sleep", "memory", "import" or "died",
 *    "limit","what","where","seeds"} if you have ended the process that ran the seeds}
 * The report then has "grade":
 *   {"name","seeds","events","seconds","points","of","ok","hints":[..],"properties":[{"name","verdict","points","of",
 *    "held","seeds","first","text","judged","evidence"}],"not_judged":{name: reason},"excluded":[faults],
 *    "timeout_hints":[the hints that are caveats]}
 * A violated property has "scenario", from which its text comes, or "". One that is not checked has "left_out".
 * A property that nothing could have violated is "unknown" and earns nothing. The first run whose callbacks take longer
 * than 10 s, and 1 ms more for each of "events", ends the grade. */
/* Takes {"grades": [..]}, and returns it with the same properties and the same total in each grade. The reports "marks",
 * "marks-csv" and "gradescope" take the result. Thread-local. */
QRT_API const char *qrt_marks(const char *grades_json);

/* --- Failing runs: replayed, judged, made small ----------------------------------------------- */

/* The text of a run file for one seed of a campaign, for qrt_cluster_replay. Thread-local. */
QRT_API const char *qrt_campaign_run_file(const char *spec_json, uint64_t seed);
/* The same for a campaign that you have made, which may have your own code. */
QRT_API const char *qrt_campaign_seed_file(qrt_campaign *c, uint64_t seed);
/* Makes a cluster that repeats the run of a run file (versions, options, profile, workload, plan, seed, hash).
 * qrt_cluster_replay_run takes it to its end, and leaves the cluster there for inspection. */
QRT_API qrt_status qrt_cluster_replay(qrt_cluster **out, const char *run_json);
/* The same for a run of your own protocol, or of your own state machine (NULL: of a built-in one). */
QRT_API qrt_status qrt_cluster_replay_machine(qrt_cluster **out, const qrt_machine *machine, const char *run_json);
QRT_API qrt_status qrt_cluster_replay_script(qrt_cluster **out, const qrt_script *script, const char *run_json);
/* QRT_MORE: call again. QRT_EFAILED: the trace differs from that of the file; the error says why that may be. If
 * another release has saved the file, that only sets qrt_last_warning. */
QRT_API qrt_status qrt_cluster_replay_run(qrt_cluster *c);
/* After that QRT_EFAILED: goes on with the other trace, and sets qrt_last_warning. second: the trace hash of a second
 * replay in a new process, which shows whether the code is deterministic; 0: unknown. */
QRT_API qrt_status qrt_cluster_replay_accept(qrt_cluster *c, uint64_t second);
/* For bindings: what differs between two records of a user's code, or "". A record is the field "code" of a campaign, a
 * sweep or a search (docs/internals/design.md, "Which code made a run"). Thread-local. */
QRT_API const char *qrt_code_difference(const char *saved_json, const char *now_json);
/* Decides how to replay a run with the code that the binding has found. Thread-local.
 *   found:  {"code": its record, with only the settings that can be compared; "" is a setting without a value,
 *            "restorable": {path: true}, "given": {each argument that replaces saved code: true, "settle": a time}}
 *   result: {"run": the text to replay, "warnings": [..], "restore": [paths], "if_restored": [further warnings]} */
QRT_API const char *qrt_run_recall(const char *run_json, const char *found_json);
/* Whether a string looks like a password, so that a run file must hide it. name: of its variable, with the keys that
 * lead to the string. */
QRT_API bool qrt_is_secret(const char *name, const char *value);
/* The commands that a replay of this run would start, as lines for people. "": it is not the run of a program or a
 * server. Thread-local. */
QRT_API const char *qrt_run_commands(const char *run_json);
/* The run with these variables, {name: text}, in its program's environment. A run file hides the values that look like
 * passwords, so a replay needs them again. Thread-local. */
QRT_API const char *qrt_run_with_environment(const char *run_json, const char *environment_json);
/* Call it before you save a run as NAME.run.json. If that file holds anything else, copies it to NAME.old.run.json or
 * the like. Returns a note that says so, or "". NULL: the file must not be replaced. Thread-local. */
QRT_API const char *qrt_run_keep_earlier(const char *path, const char *run_json);
/* The cluster of one seed of a campaign over a script, for qrt_cluster_replay_run. spec: the campaign's, without
 * jobs. record: keep the trace. */
QRT_API qrt_status qrt_cluster_seed(qrt_cluster **out, const qrt_script *script, const char *spec_json, uint64_t seed,
                                    bool record);
/* How such a run ended. Thread-local.
 *   {"verdict","violated":[names],"properties":[names],"text","time","events","faults","nodes","hash",
 *    "texts":{name: what violates it},"asks":[..]}
 *   asks: what you judge. "properties": your own; in a grade also "determinism", if you can run the seed in fresh
 *   processes, and "no-sharing": whether nodes share variables. */
QRT_API const char *qrt_cluster_seed_report(qrt_cluster *c);
/* After such a run: adds a property of your own, or judges it again. text: what violates it; NULL: it holds. From
 * then on reports, pages and shrinking have it like any other. */
QRT_API qrt_status qrt_cluster_judge(qrt_cluster *c, const char *property, const char *text);
QRT_API qrt_status qrt_cluster_judge_returned(qrt_cluster *c, const char *property, qrt_returned what,
                                              const char *text); /* the same, by what its function has returned */

/* Looks for a smaller run that violates the same property: with fewer, shorter and simpler faults (delta debugging;
 * Zeller and Hildebrandt 2002), then with fewer clients, keys, operations, nodes and options, less time, and other
 * seeds. c: a replay at its end; it does not change. QRT_MORE: call again. tries: runs so far; directives: how many
 * faults are left; both may be NULL. */
QRT_API qrt_status qrt_cluster_shrink(qrt_cluster *c, uint64_t *tries, uint64_t *directives);
/* Before the first qrt_cluster_shrink: the property that stays violated. Default: the one that the mistake is known
 * to violate, else the first. */
QRT_API qrt_status qrt_cluster_shrink_keep(qrt_cluster *c, const char *property);
/* Shrinking begins no run after that many seconds from now, and gives the smallest run so far; 0: no limit. Default: no
 * limit, but 60 for a program. Call it after qrt_cluster_shrink_keep. */
QRT_API qrt_status qrt_cluster_shrink_budget(qrt_cluster *c, double seconds);
/* The same for runs that you judge yourself. The first gives the next run to try (NULL: nothing smaller was found).
 * Run it and judge it as in a campaign, then enter it. */
QRT_API qrt_status qrt_cluster_shrink_next(qrt_cluster *c, qrt_cluster **out);
QRT_API qrt_status qrt_cluster_shrink_enter(qrt_cluster *c, qrt_cluster *run);
/* Ends shrinking early, as after Ctrl-C. Go on calling as before: at most two more runs follow. */
QRT_API qrt_status qrt_cluster_shrink_stop(qrt_cluster *c);
/* One line for people that says how far shrinking is. Thread-local. */
QRT_API const char *qrt_cluster_shrink_progress(qrt_cluster *c);
/* The smallest run so far, as the text of a run file. Thread-local. NULL before qrt_cluster_shrink.
 *   It also has "shrunk":{"from","to","tries","kept","events":[from,to]}: faults before and after, runs, the property,
 *   events up to its violation. If nodes were removed, its "note" says so. */
QRT_API const char *qrt_cluster_shrunk(qrt_cluster *c);

/* --- Sweeps ----------------------------------------------------------------------------------- */

typedef struct qrt_sweep qrt_sweep; /* options times seeds: each pair is a row, one simulated run that is measured */

/* spec: {"protocol": "raft", "over": {axis: [texts]}, "options": {name: text}, "seeds": 100, "first": 1,
 *        "time": 10 (seconds, of each run), "plan": {..} or "drawn" (one for each seed), "workload": {..},
 *        "measure": [names, of qrt_cluster_measures], "own": [..], "jobs": 0, "save": file, "from": 0, "to": rows,
 *        "warmup": 0, "statistic": "median", "mean" or a percentile such as "p99" (of the table)}
 *   time, warmup: they count from the beginning of the load.
 *   over: an axis is an option, "protocol", "workload.FIELD", a fault such as "loss", or "plan". The texts of the last
 *     two may be JSON, or "none"; a plan with a name is {"name", "plan"}.
 *   labels: {axis: [texts]}, the names of its values in tables.
 *   save: a file that keeps the rows as they come; the same sweep continues from it. from, to: run these rows alone.
 *   own: names of all columns, if the rows come from elsewhere; "measure" then says which of them are measures.
 * Rows are in the order of the options, the last option changes first, then of the seeds. A workload without
 * "operations" lasts as long as the run. */
QRT_API qrt_status qrt_sweep_new(qrt_sweep **out, const char *spec_json);
/* The rows that a sweep of any release has saved; nothing runs, and the file does not change. The seeds are those from
 * its lowest to its highest. axes_json: the names of "over" in their order, for files before 0.4.0, which do not record
 * it; NULL is refused if the order matters. */
QRT_API qrt_status qrt_sweep_load(qrt_sweep **out, const char *path, const char *axes_json);
QRT_API void qrt_sweep_free(qrt_sweep **s);
/* Runs the rows that are missing. QRT_MORE until all are there. done and total may be NULL. */
QRT_API qrt_status qrt_sweep_run(qrt_sweep *s, uint64_t *done, uint64_t *total);
/* Ends the sweep early, once the runs under way are done. Missing rows stay missing. */
QRT_API qrt_status qrt_sweep_stop(qrt_sweep *s);
/* The same over your own protocol (NULL: the spec's), or with columns of your own. You run the rows: qrt_sweep_next
 * gives the cluster of a missing row (NULL: no row is missing), with its options, seed, plan and workload;
 * qrt_cluster_replay_run takes it to the end of its time; qrt_sweep_enter takes a value for each column that is not in
 * "measure" (NaN: none). Then free the cluster. Up to 8 rows of the file "save" count as missing, and come first: if
 * one gives other results now, qrt_sweep_enter fails with QRT_EFOREIGN. */
QRT_API qrt_status qrt_sweep_new_script(qrt_sweep **out, const qrt_script *script, const char *spec_json);
/* The same with your own state machine. In an axis "machine", it takes the place of each name that is not built in. */
QRT_API qrt_status qrt_sweep_new_machine(qrt_sweep **out, const qrt_machine *machine, const char *spec_json);
QRT_API qrt_status qrt_sweep_next(qrt_sweep *s, qrt_cluster **out);
/* The value of an axis, such as "protocol.fanout", in the row that qrt_sweep_next gives next; "": no row is missing. */
QRT_API const char *qrt_sweep_parameter(qrt_sweep *s, const char *axis);
QRT_API qrt_status qrt_sweep_enter(qrt_sweep *s, qrt_cluster *run, const double *values, size_t count);

/* The values, row by row; they live as long as s. hashes: of the rows' traces; 0: the row is missing. This function and
 * the next three return NULL while the sweep runs. */
QRT_API const double *qrt_sweep_values(qrt_sweep *s, size_t *rows, size_t *columns, const uint64_t **hashes);
/* "ok", "unknown", or "violated " and the first violated property. "": the row is missing, or 0.11.0 or earlier saved it. */
QRT_API const char *qrt_sweep_verdict(qrt_sweep *s, uint64_t row);
/* {"protocol","over":[{"name","values"}],"columns":[..],"seeds","first","rows","done","hash","version","commit",
 *  "seconds","unsaved","own" (the caller's columns),"statistic","points":[{"options":{..},
 *  "medians":{column:[median, low, high]},"means":{likewise},"lacking":{column:runs},"runs","violated"}]}
 *   A point with violations has the "property" and "seed" of the first. A mean is null if a run lacks the measure.
 *   If the statistic is a percentile, a point also has "percentiles", like "medians".
 *   low, high: the 95 % confidence interval of the median; null for fewer than 6 seeds. A measure that a run lacks, for
 *   example because it never had a leader, counts as larger than all others. */
QRT_API const char *qrt_sweep_report(qrt_sweep *s);
QRT_API const char *qrt_sweep_csv(qrt_sweep *s); /* one line for each row: options, seed, verdict, columns */
/* A sweep over the other axes, which runs nothing. For each seed that both values of the axis have, its row is that of
 * `value` minus that of `baseline`. Both NULL: the second of two values minus the first. */
QRT_API qrt_status qrt_sweep_difference(qrt_sweep *s, const char *axis, const char *value, const char *baseline,
                                        qrt_sweep **out);

/* --- Availability ----------------------------------------------------------------------------- */

typedef struct qrt_availability qrt_availability; /* downtime and loss at real failure rates, for each combination */

/* {"protocol": "raft", "over": {"nodes": [3, 5]}, "options": {...}, "node_failure": ["30d", "4h"], "seed": 1, "jobs": 0}
 *   node_failure, region_failure, disk_failure, network_failure: the mean times to failure and to repair. Each may be
 *   an axis, with values such as "30d,4h". The other fields, "plan" and "workload" are as in a sweep.
 * QRT_EUNSUPPORTED, here or from qrt_availability_run: the method would give a wrong answer for a combination. */
QRT_API qrt_status qrt_availability_new(qrt_availability **out, const char *spec_json);
/* The same with your own protocol or state machine. Only the thread in qrt_availability_run calls it. */
QRT_API qrt_status qrt_availability_new_script(qrt_availability **out, const qrt_script *script, const char *spec_json);
QRT_API qrt_status qrt_availability_new_machine(qrt_availability **out, const qrt_machine *machine,
                                                const char *spec_json);
QRT_API void qrt_availability_free(qrt_availability **a);
/* QRT_MORE until all rows are finished. done and total count hundredths of rows, and may be NULL. */
QRT_API qrt_status qrt_availability_run(qrt_availability *a, uint64_t *done, uint64_t *total);
/* {"over", "combinations", "notes", "rows": [{"options", "minutes", "interval", "nines", "causes", "losses", "stops",
 * "lost_time", "episodes", "watched"}]}, with the finished rows. qrt_report_text("availability") prints it. */
QRT_API const char *qrt_availability_report(qrt_availability *a);
/* A simulated cluster that has run the row's costliest episode, without its quiet time. The caller frees it. */
QRT_API qrt_status qrt_availability_episode(qrt_availability *a, uint64_t row, qrt_cluster **out);

/* --- Captures --------------------------------------------------------------------------------- */

/* A cluster with the option `capture` writes every input of every node into that folder. A replay gives the
 * nodes the same inputs again, without sockets, and compares what each step does. */
typedef struct qrt_replay qrt_replay;

/* bug: NULL: as it was captured; else the mistake to switch on for the replay ("": none). */
QRT_API qrt_status qrt_replay_new(qrt_replay **out, const char *folder, const char *bug);
QRT_API void qrt_replay_free(qrt_replay **r);
/* Before the first qrt_replay_run: how many of the last events its trace keeps. Default: 20,000. */
QRT_API qrt_status qrt_replay_record(qrt_replay *r, uint64_t events);
/* QRT_MORE until it is done. */
QRT_API qrt_status qrt_replay_run(qrt_replay *r);
/* Runs what is left of the replay, and returns when the verdict is known. */
QRT_API qrt_status qrt_replay_verdict(qrt_replay *r, qrt_verdict *verdict);
/* What the nodes did, as far as it is judged, in the order of the replay. If a step differs, it is the last. Free it
 * yourself. */
QRT_API qrt_status qrt_replay_trace(qrt_replay *r, qrt_trace **out);
/* {"verdict", "protocol", "steps", "matched", "uncompared", "gaps", "differs", "nodes", "notes": [{"node", "text"}],
 *  "events", "hash", "judged_until": null or seconds, "properties": [{"name", "says", "verdict", "text", "node"}],
 *  "history", "text"}
 *   uncompared: steps that a kill cut short, or that come after a gap or a difference
 *   differs: the first step that does: {"node", "incarnation", "step", "time", "input", "recorded": {"state", "events",
 *     "died"}, "replayed": {..}}, or null
 *   nodes: [{"node", "bytes", "gaps", "version", "incarnations": [{"incarnation", "time", "steps", "matched",
 *     "uncompared", "unfinished", "unrecovered", "differs"}]}]
 *   hash: of the replay's merged trace
 *   history: the answers that clients got, from their own capture or the nodes', checked for linearizability: {"of":
 *     "clients"|"nodes", "operations", "ok", "failed", "unknown", "pending", "whole"}, or null
 *   text: the whole report in words */
QRT_API const char *qrt_replay_report(qrt_replay *r);
QRT_API const char *qrt_replay_plot(qrt_replay *r); /* of a finished replay, as qrt_cluster_plot */

/* --- Comparisons and benchmarks --------------------------------------------------------------- */

/* What a protocol costs. spec: {"protocol", "nodes": 5, "seed": 1, "clients": 4, "operations": 400, "plan": {..},
 * "options": {name: text}, "workload": {..}, "ratios": false (print them), "among": [all protocols that are compared;
 * an option that only others have is left out]}; only protocol is required. Thread-local.
 * One run of that load and plan gives:
 *   operations, ok, failed, unknown, pending, p50, p99, unavailable (seconds: the longest time without a success),
 *   availability, messages and bytes between nodes, writes (records), syncs, verdict, hash
 *   ratios "x/(x+y)" to "x/(x+v)". x: messages with the coordinator (the leader, else the node that was proposed to
 *   last); y: messages among the others; z, w: steps of the coordinator, of the others; u, v: their writes
 * A second run of single proposals, without faults, with equal message delays and disks that take no time, gives:
 *   proposal: {messages, delays, writes} of one proposal, without the traffic that goes on anyway */
QRT_API const char *qrt_compare(const char *spec_json);
/* The same with your own state machine (NULL: a built-in one). QRT_ESCRIPT: it has raised an error. */
QRT_API const char *qrt_compare_machine(const qrt_machine *machine, const char *spec_json);

/* Tries every order of messages, timeouts, crashes and proposals within bounds, with the protocol's real code. spec:
 *   {"protocol": "paxos", "proposals": ["a", "b"], "nodes": 3, "crashes": 0, "timeouts": 0, "bug": name,
 *    "memory": bytes (1 GiB), "seconds": 0 (no limit), "jobs": 0, "early_timeouts": false, option: value, ..}
 * See docs/guides/explore.md. Thread-local. The first violation ends the search. The report has:
 *   verdict: "ok" (every order within the bounds), "violated", or "unknown": the memory or time was used up, SIGINT came, or a
 *     checker could not judge some run
 *   ok, complete, states, distinct, within, depth (no shorter run violates a property), collision, memory, kept, seconds,
 *     properties: {name: verdict}
 *   evidence: {name: text}, judged: {name: count}: what each property has judged; bug: its name, or null
 *   wavering, if there are any: functions for which nothing has counted as true, but which return true too
 *   cut: all that the search has left out, such as "depth 8" or "the constraint", in words; then `complete` is false
 *   never: texts that say what never happened in a complete search, and which bound would allow it
 *   repeats_after: with "eventually": "decided" (docs/guides/progress.md), the number of steps after which the
 *     remaining steps repeat forever; else null
 *   steps: the shortest run to the violation, [{"says", "then": [texts]}]; text: all of this in words
 *   violations: that run as in qrt_campaign_report, if the simulator has `confirmed` it; the spec's "save" names a
 *     folder for it */
QRT_API const char *qrt_explore(const char *spec_json);
typedef struct qrt_watcher { /* Is called on the thread that began the search. A callback may be NULL. */
    void *context;
    bool (*progress)(void *context, uint64_t distinct, uint32_t depth); /* from time to time; false ends the search */
    /* For each of the spec's "invariants" (names). nodes: by id, 0 if down or Byzantine. Any text in reply is a
     * violation. With "constraint": true, the next number asks for the constraint: any text says that it is not met. */
    void (*judge)(void *context, uint32_t invariant, const uint64_t *nodes, size_t count, qrt_reply *reply);
} qrt_watcher;
/* The same for your own protocol (NULL: the spec's), with a watcher (or NULL). It compares the states that `save`
 * gives, and never calls `load`. */
QRT_API const char *qrt_explore_script(const qrt_script *script, const char *spec_json, const qrt_watcher *watcher);

typedef struct qrt_bench qrt_bench;
/* name: a group (sim, costs, paxos, store, checkpoint, live, large, place, detect, check, explore), or the name of one
 * result. */
QRT_API qrt_status qrt_bench_new(qrt_bench **out, const char *name);
QRT_API void qrt_bench_free(qrt_bench **b);
/* One measurement in each call; QRT_MORE until all are made. If your program handles SIGINT, the signal ends the call
 * within a second with QRT_MORE; your handler runs as usual, and the next call repeats the measurement. */
QRT_API qrt_status qrt_bench_run(qrt_bench *b);
/* {"results": [{"name","value","unit","baseline","ratio","note"}]} */
QRT_API const char *qrt_bench_report(qrt_bench *b);

/* --- Placement -------------------------------------------------------------------------------- */

/* Consistent hashing with virtual nodes; no cluster is needed. Options: dialect (the servers or clients that place keys
 * in the same way), rule (clockwise, nearest), and others: see qrt_ring_options. Each node has a slot, a small number,
 * until it is removed. */
typedef struct qrt_ring qrt_ring;

typedef struct qrt_ring_balance {
    double sigma_over_mu; /* standard deviation over mean of the loads; a load is a node's share over its fair share */
    double least, most;   /* loads; 1 is fair */
} qrt_ring_balance;

typedef struct qrt_ring_move { /* keys at the positions first to last move from one node to another */
    uint64_t first, last;
    uint32_t from, to; /* a slot of the ring before, a slot of the ring after */
} qrt_ring_move;

typedef struct qrt_ring_point {
    double position; /* on the circle, whose length is 1 */
    double distance; /* from a key, where one was given */
    uint32_t slot;
} qrt_ring_point;

QRT_API qrt_status qrt_ring_new(qrt_ring **out, const qrt_option *options, size_t count);
QRT_API void qrt_ring_free(qrt_ring **r);
QRT_API qrt_status qrt_ring_clone(qrt_ring *r, qrt_ring **out);
QRT_API const char *qrt_ring_options(void); /* as qrt_options; thread-local */
/* Adds all `count` nodes, or none if one is refused. weights: NULL: all are 1. zones: NULL: none; "": no zone.
 * In the default dialect, xxh3, similar names may share points. They are refused, or with the option dialect only set
 * qrt_last_warning. */
QRT_API qrt_status qrt_ring_add(qrt_ring *r, const char *const *nodes, const double *weights, const char *const *zones,
                                size_t count);
QRT_API qrt_status qrt_ring_remove(qrt_ring *r, const char *node);
QRT_API uint32_t qrt_ring_slots(const qrt_ring *r);                  /* every slot is lower than this */
QRT_API const char *qrt_ring_node(const qrt_ring *r, uint32_t slot); /* lives until it is removed; NULL: a free slot */
QRT_API double qrt_ring_weight(const qrt_ring *r, uint32_t slot);    /* 0: a free slot */
/* The node of a key. position: the hash of the key in the ring's dialect. A numeric key is hashed as its 8 bytes
 * (xxh3) or as decimal text (the others). */
QRT_API qrt_status qrt_ring_lookup(qrt_ring *r, const uint8_t *key, size_t size, uint32_t *slot, uint64_t *position);
/* The slot of one text key, or a qrt_status, which is negative. */
QRT_API int64_t qrt_ring_slot(qrt_ring *r, const uint8_t *key, size_t size);
QRT_API qrt_status qrt_ring_lookup_many(qrt_ring *r, const uint64_t *keys, size_t count, uint32_t *slots);
/* Key i is the bytes of text from offsets[i] to offsets[i + 1]; there are count + 1 offsets. */
QRT_API qrt_status qrt_ring_lookup_texts(qrt_ring *r, const uint8_t *text, const int64_t *offsets, size_t count,
                                         uint32_t *slots);
/* The first `count` different nodes after a key, in different zones while there are any. */
QRT_API qrt_status qrt_ring_replicas(qrt_ring *r, const uint8_t *key, size_t size, uint32_t count, uint32_t *slots);
/* Every point of every node, ascending. The points belong to r until the next call of this function or the next. */
QRT_API qrt_status qrt_ring_points(qrt_ring *r, const qrt_ring_point **points, size_t *count);
/* For each node the point that a key reaches first by the ring's rule, with its distance; the key's own node comes
 * first. position (may be NULL): of the key. */
QRT_API qrt_status qrt_ring_distances(qrt_ring *r, const uint8_t *key, size_t size, double *position,
                                      const qrt_ring_point **points, size_t *count);
/* The exact balance, from the arcs. shares: one for each slot; may be NULL. */
QRT_API qrt_status qrt_ring_measure(qrt_ring *r, double *shares, qrt_ring_balance *balance);
/* The keys that move between two rings. *moves belongs to `after` until its next qrt_ring_moves. */
QRT_API qrt_status qrt_ring_moves(qrt_ring *before, qrt_ring *after, const qrt_ring_move **moves, size_t *count);
/* Equal for rings that place every key alike, in whatever order their nodes were added. */
QRT_API qrt_status qrt_ring_fingerprint(qrt_ring *r, uint64_t *fingerprint);
QRT_API const char *qrt_ring_svg(qrt_ring *r); /* a picture; lives until the next call */
/* A picture of both rings and of the arcs that move. It marks each of `keys` at its position (qrt_ring_lookup). The text
 * belongs to `after` until its next call. */
QRT_API const char *qrt_ring_moves_svg(qrt_ring *before, qrt_ring *after, const char *const *keys,
                                       const uint64_t *positions, size_t count);

/* Jump hash: buckets with numbers. */
QRT_API qrt_status qrt_jump_many(const uint64_t *keys, size_t count, uint32_t buckets, uint32_t *out);
enum { QRT_MAGLEV_MAX = 16777216 }; /* entries of a table; a larger size is refused before the table is touched */
/* Maglev: fills a table of `size` entries (a prime) from the offsets and skips of the backends, or from their names. */
QRT_API qrt_status qrt_maglev_fill(const uint32_t *offsets, const uint32_t *skips, size_t count, uint32_t *table,
                                   uint32_t size);
QRT_API qrt_status qrt_maglev_names(const char *const *names, size_t count, uint32_t *table, uint32_t size);
/* The same for backends with weights, all above 0; NULL: all 1. A backend gets a share of the entries in proportion to
 * its weight. */
QRT_API qrt_status qrt_maglev_weighted(const char *const *names, const double *weights, size_t count, uint32_t *table,
                                       uint32_t size);
/* Rendezvous hashing: the index of the node that wins each key. weights may be NULL. */
QRT_API qrt_status qrt_rendezvous_many(const char *const *names, const double *weights, size_t count,
                                       const uint64_t *keys, size_t key_count, uint32_t *out);

/* --- Quorum rules ----------------------------------------------------------------------------- */

enum { QRT_QUORUM_READS_MEET = 1, QRT_QUORUM_WRITES_MEET = 2 };

typedef struct qrt_quorum {
    uint16_t nodes, read, write; /* read, write: nodes in the smallest quorums */
    uint16_t crashes, liars;     /* how many crashed or Byzantine nodes the rule tolerates, whichever they are */
    char text[256];              /* the same as a sentence */
} qrt_quorum;

/* rule: majority, two-thirds (byzantine), all, weighted:3,1,1, flexible:2,4, grid:2x3. A read and a write quorum must
 * always share a node; `needs` says which others must. The call fails, and says why, if the rule does not guarantee
 * that. */
QRT_API qrt_status qrt_quorum_rule(const char *rule, uint32_t nodes, uint32_t needs, qrt_quorum *out);
/* Does a set of nodes contain a read quorum (phase 0) or a write quorum (phase 1)? members[i] not 0: node i, counted
 * from 0, is in the set. */
QRT_API qrt_status qrt_quorum_met(const char *rule, uint32_t nodes, int phase, const uint8_t *members, bool *met);

/* --- Failure detectors ------------------------------------------------------------------------ */

/* For arrival times of your own; no cluster is needed. Kinds: timeout, polling, phi, phi-exponential, nfd-s, nfd-e,
 * bertier, threshold, and mixture, which qrt_detector_of_mixture makes. */
typedef struct qrt_detector qrt_detector;
typedef struct qrt_mixture qrt_mixture; /* a Gaussian mixture */
typedef struct qrt_meter qrt_meter;     /* measures the quality of a detector */

enum { QRT_DETECTOR_KINDS = 9 };

QRT_API const char *qrt_detector_kind(uint32_t i);          /* NULL after the last */
QRT_API const char *qrt_detector_options(const char *kind); /* as qrt_options; thread-local */
QRT_API qrt_status qrt_detector_new(qrt_detector **out, const char *kind, const qrt_option *options, size_t count);
QRT_API qrt_status qrt_detector_of_mixture(qrt_detector **out, qrt_mixture *m, double threshold); /* copies m */
/* Needs no failed component: it suspects a sample that m finds less likely than all but that share of these healthy
 * samples. Its suspicion is their least density over the sample's. Copies m. */
QRT_API qrt_status qrt_detector_of_healthy(qrt_detector **out, qrt_mixture *m, const double *samples, size_t count,
                                           double false_alarms);
/* Its kind and settings, for a cluster's option `detector`: "phi(threshold=3 min_deviation=0.01s)". */
QRT_API const char *qrt_detector_text(qrt_detector *d);
QRT_API void qrt_detector_free(qrt_detector **d);
QRT_API qrt_status qrt_detector_clone(qrt_detector *d, qrt_detector **out);
/* An arrival. value: the number of the heartbeat (nfd-s, nfd-e, bertier; NaN: the next number), or the sample of a
 * threshold. */
QRT_API qrt_status qrt_detector_observe(qrt_detector *d, int64_t time_ns, double value);
QRT_API qrt_status qrt_detector_observe_vector(qrt_detector *d, int64_t time_ns, const double *sample, size_t size);
/* Many arrivals. values, suspicions and suspected may be NULL. The last two receive the opinion just before each
 * arrival (kind threshold: the opinion of the sample). *done: how many arrivals were taken. */
QRT_API qrt_status qrt_detector_observe_many(qrt_detector *d, const int64_t *times_ns, const double *values,
                                             size_t count, double *suspicions, uint8_t *suspected, size_t *done);
QRT_API qrt_status qrt_detector_ping(qrt_detector *d, int64_t time_ns); /* polling: a ping is sent */
QRT_API qrt_status qrt_detector_set_parameter(qrt_detector *d, double parameter);
/* The opinion at a time. Asking changes nothing. suspicion and suspected may be NULL. */
QRT_API qrt_status qrt_detector_evaluate(qrt_detector *d, int64_t now_ns, double *suspicion, bool *suspected);
QRT_API qrt_status qrt_detector_evaluate_many(qrt_detector *d, const int64_t *times_ns, size_t count,
                                              double *suspicions, uint8_t *suspected);
/* As evaluate. But a phi-exponential detector that was not polled for a long time concludes that its own node was
 * paused. */
QRT_API qrt_status qrt_detector_poll(qrt_detector *d, int64_t now_ns, bool *suspected);
QRT_API qrt_status qrt_detector_deadline(qrt_detector *d, int64_t *deadline_ns); /* INT64_MAX: none */
/* phi, phi-exponential: the intervals in the window. */
QRT_API qrt_status qrt_detector_window(qrt_detector *d, size_t *count, double *mean_ns, double *variance_ns2);
QRT_API qrt_status qrt_detector_fingerprint(qrt_detector *d, int64_t now_ns, uint64_t *fingerprint);
QRT_API qrt_status qrt_detector_save(qrt_detector *d, const uint8_t **data,
                                     size_t *size); /* lives until the next call */
QRT_API qrt_status qrt_detector_load(qrt_detector **out, const uint8_t *data, size_t size);
QRT_API double qrt_phi_normal(double elapsed, double mean, double deviation);
QRT_API double qrt_phi_exponential(double elapsed, double mean);

typedef struct qrt_mixture_info {
    uint32_t components, dimensions, iterations;
    bool diagonal, fitted, converged;
    double log_likelihood; /* mean for one sample, of the last expectation step */
    /* These belong to the mixture until its next fit or set. Sizes: k; k x d; k x d x d (diagonal: k x d). */
    const double *weights, *means, *covariances;
} qrt_mixture_info;

QRT_API qrt_status qrt_mixture_new(qrt_mixture **out, uint32_t components, uint32_t dimensions, bool diagonal);
QRT_API void qrt_mixture_free(qrt_mixture **m);
/* As JSON text, for qrt_mixture_read and for a cluster's option `detector`. */
QRT_API const char *qrt_mixture_text(qrt_mixture *m);
QRT_API qrt_status qrt_mixture_read(qrt_mixture **out, const char *json);
QRT_API qrt_status qrt_mixture_set(qrt_mixture *m, const double *weights, const double *means,
                                   const double *covariances);
/* Samples are rows of `dimensions` numbers. The fit starts from the parameters if there are any, else from k-means. */
QRT_API qrt_status qrt_mixture_fit(qrt_mixture *m, const double *samples, size_t count, double regularisation,
                                   double tolerance, uint32_t iterations_max, uint64_t seed);
QRT_API qrt_status qrt_mixture_info_get(qrt_mixture *m, qrt_mixture_info *info);
QRT_API qrt_status qrt_mixture_score(qrt_mixture *m, const double *samples, size_t count, double *scores);
/* The Bayesian information criterion on these samples; lower is better. */
QRT_API qrt_status qrt_mixture_bic(qrt_mixture *m, const double *samples, size_t count, double *bic);
QRT_API qrt_status qrt_mixture_label(qrt_mixture *m, uint32_t component, bool failed);
/* Labels the components from samples that are known to be failed (not 0) or sound (0). */
QRT_API qrt_status qrt_mixture_label_by(qrt_mixture *m, const double *samples, const uint8_t *failed, size_t count);
QRT_API qrt_status qrt_mixture_failed(qrt_mixture *m, uint8_t *failed); /* one for each component */
QRT_API qrt_status qrt_mixture_failure(qrt_mixture *m, const double *samples, size_t count, double *probabilities);

typedef struct qrt_quality {                                /* seconds; NaN: undefined, there were too few mistakes */
    double detection, recurrence, duration, accuracy, rate; /* T_D, T_MR, T_M, P_A, lambda_M */
    uint64_t mistakes;
    bool detected;
} qrt_quality;

/* The peer is trusted from begin_ns on, and crashes at crash_ns (INT64_MAX: never). */
QRT_API qrt_status qrt_meter_new(qrt_meter **out, int64_t begin_ns, int64_t crash_ns);
QRT_API void qrt_meter_free(qrt_meter **m);
QRT_API qrt_status qrt_meter_opinion(qrt_meter *m, int64_t time_ns, bool suspected); /* of any detector, in order */
/* Gives the arrivals to a detector, and all its changes of opinion, at their exact times, to the meter. */
QRT_API qrt_status qrt_meter_run(qrt_meter *m, qrt_detector *d, const int64_t *times_ns, const double *values,
                                 size_t count);
QRT_API qrt_status qrt_meter_finish(qrt_meter *m, qrt_detector *d, int64_t end_ns); /* no more arrivals until the end */
QRT_API qrt_status qrt_meter_read(qrt_meter *m, int64_t end_ns, qrt_quality *out);  /* may set qrt_last_warning */

typedef struct qrt_measurement { /* as qrt_quality */
    double detection, slowest, recurrence, duration, accuracy, rate;
    uint64_t mistakes;
    bool detected;
    const char *advice; /* on an option of the detector that does not fit the arrivals; NULL: all of them fit */
} qrt_measurement;
/* Gives the arrivals to the detector, and measures its quality from begin_ns to end_ns (INT64_MIN: the first arrival,
 * and the last). It refuses input that cannot show a quality, and the detector then stays as it was.
 *   numbers     of the heartbeats, for nfd-s, nfd-e and bertier. NULL: the times must show them
 *   samples     for a threshold; other kinds take NULL
 *   crash_ns    when the peer crashed; INT64_MAX: it did not
 *   crashes_ns  instead of crash_ns: hypothetical crashes, each of which cuts off the later arrivals. `detection` is then
 *               the median, and `slowest` the maximum */
QRT_API qrt_status qrt_detector_measure(qrt_detector *d, const int64_t *times_ns, const double *numbers,
                                        const double *samples, size_t count, int64_t begin_ns, int64_t end_ns,
                                        int64_t crash_ns, const int64_t *crashes_ns, size_t crash_count,
                                        qrt_measurement *out);
/* What NFD-S achieves with message loss and exponential delays (Chen, Toueg and Aguilera, theorem 5). */
QRT_API qrt_status qrt_nfd_quality(double interval, double shift, double loss, double delay_mean, qrt_quality *out);

typedef struct qrt_network {                           /* seconds */
    double interval, loss, delay_mean, delay_variance; /* interval: between the heartbeats of the measurement */
} qrt_network;
typedef struct qrt_heartbeats { /* seconds */
    double interval;
    double shift;  /* of NFD-S, after the heartbeat was sent */
    double margin; /* of NFD-E, after the expected arrival */
} qrt_heartbeats;
/* From arrivals, and the numbers of their heartbeats or NULL. The mean delay is NaN: clocks that do not agree cannot
 * tell it, so set it before qrt_nfd_configure. QRT_ERANGE: the arrivals do not show one regular schedule. */
QRT_API qrt_status qrt_network_measure(const int64_t *times_ns, const double *numbers, size_t count, qrt_network *out);
/* The rarest heartbeats that detect a crash within `detection`, with at least `recurrence` between two mistakes and
 * at most `duration` for one, on average, for every distribution of delays (the same paper, section 5). QRT_ERANGE:
 * no heartbeats can do that. QRT_EINVAL: the mean delay is NaN. */
QRT_API qrt_status qrt_nfd_configure(const qrt_network *n, double detection, double recurrence, double duration,
                                     qrt_heartbeats *out);

/* --- For bindings ----------------------------------------------------------------------------- */

/* Reserves a handle for this thread until it has called qrt_release equally often. Even between its calls, other
 * threads get QRT_EBUSY, or wait if they share the handle. Use it for calls in slices, and while you use a returned
 * text or result. */
QRT_API qrt_status qrt_hold(void *handle);
QRT_API qrt_status qrt_release(void *handle); /* keeps the handle's last error */
/* Frees everything that the handle owns, but not the handle: later calls get QRT_ECLOSED, until qrt_x_free frees the
 * rest. So another thread may safely still use the pointer. QRT_EBUSY: a call is under way. In a shared live cluster,
 * the other threads' calls end first, as if they had timed out. Closing twice, or NULL, does nothing. */
QRT_API qrt_status qrt_close(void *handle);
/* For event loops. Writes the ticket's 8 bytes to fd, a non-blocking pipe, when qrt_cluster_await may have its result,
 * or the cluster is closed. It writes once. A full pipe loses tickets, so check all of them if it held
 * PIPE_BUF bytes or more. Ticket 0 cancels all calls with that fd; do so before you close it. QRT_MORE: nothing will be
 * written, because the cluster is simulated or no node has the proposal yet; call qrt_cluster_await again soon. */
QRT_API qrt_status qrt_cluster_notify(qrt_cluster *c, uint64_t ticket, int fd);

/* The text of a user, safe for a terminal: control characters, changes of direction and bytes that are not UTF-8
 * become escapes; line ends and tabs stay. Error messages are safe already. Thread-local. */
QRT_API const char *qrt_shown(const char *text);
/* The end of a message about an unknown name: "; did you mean 'crash'?", or "". known: names with spaces between them.
 * Thread-local. */
QRT_API const char *qrt_hint(const char *name, const char *known);
/* The same for a name that a "cluster", "client", "plan", "node" or the "module" lacks. The hint may show a call, also
 * of another of these, in the syntax of Python or of Lua. Thread-local. */
QRT_API const char *qrt_hint_for(const char *owner, const char *name, const char *known, bool lua);
/* The end of a message about the arguments of such a call: "; a correct call: crash(1)", or "". Thread-local. */
QRT_API const char *qrt_example(const char *owner, const char *name, bool lua);
/* Both for one cluster or its clients: they show only calls that it accepts, or say why it would not. */
QRT_API const char *qrt_cluster_hint(qrt_cluster *c, const char *owner, const char *name, const char *known, bool lua);
QRT_API const char *qrt_cluster_example(qrt_cluster *c, const char *owner, const char *name, bool lua);
/* Warns (qrt_last_warning) if the length of a run, typed without a unit, may be meant as milliseconds. */
QRT_API void qrt_warn_of_run(double seconds);
/* The number of the node "n3". With a cluster, which may be NULL, also of its "leader" and its first "follower". */
QRT_API qrt_status qrt_node_number(const char *name, qrt_cluster *c, uint16_t *node);
/* The directive that a user's call of a verb means, for qrt_cluster_fault, or for a plan if c is NULL. The call is a
 * directive that may have short forms: {"do": "cut", "given": ["leader", 2], "for_": 1}. A likely mistake, such as a
 * delay of 50 seconds, leaves a warning. Thread-local. */
QRT_API const char *qrt_call_directive(const char *call_json, qrt_cluster *c);
/* Can a file that a user named be read whole? QRT_EIO: no, and the error says why: a pipe would block, a device might
 * never end, and a file of more than 1 GiB is too large for a plan, run, history or script. */
QRT_API qrt_status qrt_file_check(const char *path);
/* Its text as UTF-8 without a byte-order mark, however an editor saved it. Thread-local. */
QRT_API const char *qrt_file_text(const char *path);
/* Saves the bytes as a file, or leaves the earlier file as it was (docs/reference/limits.md, "Saving a file"). After
 * QRT_EIO, errno has the system's reason. */
QRT_API qrt_status qrt_file_save(const char *path, const uint8_t *data, size_t size);
/* Times in a unit ("ns", "us", "ms", "s", "min", "h", "d", "y") to nanoseconds, rounded. NaN and infinity are refused;
 * the error names the first. */
QRT_API qrt_status qrt_times_to_ns(const double *times, size_t count, const char *unit, int64_t *ns);
QRT_API qrt_status qrt_seconds_to_ns(const double *seconds, size_t count, int64_t *ns); /* the same with "s" */
QRT_API qrt_status qrt_duration_to_ns(const char *text, int64_t *ns);                   /* "150ms"; "1.5": seconds */

/* The path of quorate-node; NULL: it is not there. Thread-local. */
QRT_API const char *qrt_node_program(void);
/* In a node's process: tells the cluster why its script or machine cannot be made. The process should then end. */
QRT_API void qrt_node_fail(const char *why);
/* In a node's process: the full text of an error that its code is about to raise, for qrt_cluster_tracebacks. */
QRT_API void qrt_node_traceback(const char *text);
/* Errors that your code raised on the nodes of a live cluster, in full: ["...", ..]. In a simulated cluster, your
 * callbacks have seen them already. */
QRT_API const char *qrt_cluster_tracebacks(qrt_cluster *c);
/* A notice for standard error: an error of your code has crashed a node. NULL: there is no further one. A cluster and
 * its forks give one notice for each type and place of an error; runs of campaigns, sweeps and replays give none.
 * said: NULL, or a message that the user gets anyway; an error that it quotes is skipped. c NULL: the error for which
 * this thread's last constructor has failed. Thread-local. */
QRT_API const char *qrt_cluster_raised(qrt_cluster *c, const char *said);

/* For campaigns whose parts run in other processes. qrt_campaign_part: what has run, as text. qrt_campaign_add enters
 * it into a campaign of the same spec that has those seeds, as if it had run them. All parts together give the report
 * of one campaign. */
QRT_API const char *qrt_campaign_part(qrt_campaign *c);
QRT_API qrt_status qrt_campaign_add(qrt_campaign *c, const char *part);
/* Divides the seeds: {"task": the fields that replace those of the spec in the next part, or null, "done": seeds,
 * "over": true at the end}. Add these parts in any order. again: the task is a seed that was added; if workers may
 * have other code, ask after each part, run it in this process, and add it. QRT_ESCRIPT if it has run differently. */
QRT_API const char *qrt_campaign_task(qrt_campaign *c, bool again);
/* The same for a sweep. A task has rows of one point, whose values are in its field "at". */
QRT_API const char *qrt_sweep_task(qrt_sweep *s, bool again);
QRT_API const char *qrt_sweep_part(qrt_sweep *s);
QRT_API qrt_status qrt_sweep_add(qrt_sweep *s, const char *part);
/* To divide the seeds yourself: a campaign may end early, so its parts run in generations. Returns
 * the fields that replace those of the spec for the seeds that can run now: {"first", "seeds", ..}. Add their parts in
 * the order of their seeds, and ask again. "seeds" is 0 when the campaign is over. */
QRT_API const char *qrt_campaign_generation(qrt_campaign *c);
/* A row that ran elsewhere: the hash of its trace, and one value for each column (NaN: none). */
QRT_API qrt_status qrt_sweep_put(qrt_sweep *s, uint64_t row, uint64_t hash, const double *values);
/* Before that call: the row's verdict, as qrt_sweep_verdict gave it. */
QRT_API qrt_status qrt_sweep_put_verdict(qrt_sweep *s, uint64_t row, const char *verdict);

/* qrt:declarations end */

#ifdef __cplusplus
}
#endif

#endif
