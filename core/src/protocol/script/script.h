/* A protocol whose step is user code: a Python class or a Lua table, wrapped in a struct protocol.
 *
 *   event --> script_step --> script_class callback --> script_* effects --> outbox
 *
 * The user's code lives on the other side of the callbacks, identified by a number that `create` returned; its state
 * crosses as bytes, when a cluster is forked or fingerprinted. A callback requests effects through the functions below.
 * An invalid request, or an exception in the callback, crashes the node after the effects requested so far.
 *
 * Invariants
 *  1. All randomness is the stream in this state, so that a clone draws what its original draws.
 *  2. A step has bounded effects and bytes (SCRIPT_*_MAX); what goes beyond raises.
 *  3. `stored` is what the last persist gave, in this incarnation or before; every persist replaces the one before.
 *  4. A class with `durable` does not persist. Its attributes are read before each effect that waits for the disk, and
 *     after each step. Their changes are written (durable.h), and noted for the checkers (derived.h).
 *  5. Records are numbered from 1. A checkpoint replaces those up to its index (compaction.h). */
#pragma once

#include "protocol/rpc.h"
#include "protocol/untimed.h"

#define SCRIPT_FORM 1               /* of messages: the bytes of the script's own language */
#define SCRIPT_TIMERS_MAX 4096      /* that run at once */
#define SCRIPT_TIMERS_KEPT 64       /* a further name takes the id of a timer that does not run */
#define SCRIPT_TIMER_NAME_MAX 32    /* bytes of a name, with its NUL */
#define SCRIPT_EFFECTS_MAX 10000    /* of one step */
#define SCRIPT_BYTES_MAX (4u << 20) /* sent, persisted and answered in one step */
#define SCRIPT_TIMER_FIELD "timer_" /* prefix of the `inspect` field that has a timer's name; the id follows */
#define SCRIPT_STATE_PART "state."  /* prefix of an attribute that is a part of the field "state" */

struct script;
struct state_query;
struct declaration;

struct script_class {
    const char *name, *summary;
    void *context;
    uint64_t (*create)(void *context, uint16_t node, uint16_t nodes); /* the members are 1 to nodes; 0: it failed */
    void (*destroy)(void *context, uint64_t own);
    /* Append the state as deterministic bytes, and load it again. On failure they return false, and the class has
     * recorded why. */
    bool (*save)(void *context, uint64_t own, struct buffer *out);
    bool (*load)(void *context, uint64_t own, struct bytes saved);
    void (*describe)(void *context, uint64_t own, struct buffer *out); /* one line for people, appended */
    void (*start)(void *context, uint64_t own, struct script *x, uint8_t how, bool has_stored, struct bytes stored);
    void (*message)(void *context, uint64_t own, struct script *x, uint16_t from, struct bytes data);
    void (*timer)(void *context, uint64_t own, struct script *x, const char *name);
    void (*propose)(void *context, uint64_t own, struct script *x, uint64_t ticket, struct bytes value);
    /* NULL: the class ignores opinions. */
    void (*opinion)(void *context, uint64_t own, struct script *x, uint16_t peer, bool suspected, double suspicion);
    /* NULL: save and load copy a node. On failure it sets `why`; if that is NULL, the class records it. */
    void (*copy)(void *context, uint64_t own, uint64_t from, struct error *why);
    /* Appends names and texts, each with a NUL. NULL: `describe` says all. compares: see qrt_reply_compares. */
    void (*attributes)(void *context, uint64_t own, bool compares, struct buffer *out);
    /* As `save`, for the model checker. It appends nothing if the query finds the state. */
    bool (*save_unless_known)(void *context, uint64_t own, struct state_query *query, struct buffer *out);
    struct node_list byzantine;         /* their notes do not reach the trace, so that checkers see honest nodes only */
    bool has_log;                       /* a checker of logs reads its notes; see check/own_logs.h */
    bool recovers_from_peers;           /* see struct fault_model */
    int32_t topology;                   /* for a node that is created without options */
    struct json_t *timers;              /* records the timers that nodes set (timer_log.h); may be NULL */
    bool *clock_read;                   /* set when a node reads its clock; may be NULL */
    const struct declaration *declared; /* durable.h; NULL: it has no `durable` */
    /* With `declared`: appends these attributes, or their changes, as qrt_reply_wanted says. False: `why` is set. */
    bool (*read)(void *context, uint64_t own, const char *names, bool changes, struct buffer *out, struct error *why);
};

struct script_options {
    struct rpc_options rpc;
    double refuse; /* only of a class that transacts */
};

/* The protocol that runs a class: copy it, set name, summary, judged_by, and user with a struct script_class. */
extern const struct protocol protocol_script;
/* Completes such a copy for a class with `declared`. options: its table, which has room for one more. */
void script_declare(struct protocol *p, struct protocol_user *user, struct option_spec *options);

struct timer_names {
    char (*names)[SCRIPT_TIMER_NAME_MAX]; /* indexed by timer id */
    uint32_t count;
};

#define SAMPLE_PLAIN 2u /* the first sample without extreme outcomes */

/* What a search (tools/explore/model/input_logs.h) sets before a step, and learns from it. */
struct script_search {
    struct timer_names timers; /* of all nodes */
    struct draws draws;
    /* Decides draws with too many outcomes to try. Sample 0 begins with the least outcome, sample 1 with the
     * greatest. */
    uint32_t sample;
    uint32_t only; /* not 0: `sample` decides only the draw of this number, and SAMPLE_PLAIN the others */
    uint32_t wide; /* how many of these the step made */
    bool clock;    /* it read a clock */
    bool ranged;   /* it set a timer to a range */
    bool restarts; /* a node of this search may restart */
};
/* From now on that search decides the node's draws, and the ids of its timers. It outlives the node. */
void script_searched(void *state, struct script_search *search);
uint64_t script_own(const void *state); /* the user's node */
/* What the node's earlier notes change about its later ones. A search compares that too. */
uint8_t script_noted(const void *state);
/* The user's fields, as texts that show what a step has changed. */
void script_fields(const void *state, inspect_fn *field, void *context);
/* A clone, or NULL and the reason. why: no error yet. */
void *script_copy(const void *state, struct error *why);

/* ---- for callbacks, on the node whose step is under way ---- */

/* The node's code failed or made an invalid request, so the node crashes here. Only the first reason is kept. */
void script_raise(struct script *x, const char *text);
/* to: any member, also this one; 0: all other members. before_durable: does not wait for what was persisted before it. */
void script_send(struct script *x, uint16_t to, struct bytes data, bool before_durable);
void script_timer(struct script *x, const char *name, int64_t delay_ns); /* INT64_MAX clears */
void script_timer_seconds(struct script *x, const char *name, double seconds);
void script_timer_range(struct script *x, const char *name, int64_t shortest_ns, int64_t longest_ns);
void script_persist(struct script *x, struct bytes data);
void script_answer(struct script *x, uint64_t ticket, qrt_status status, uint16_t leader, uint64_t term, uint64_t index,
                   struct bytes data);
/* An event of the trace, of the kinds that protocols emit: TERM to CAUGHT_UP, NOTE, BALLOT, DECIDE, STATE, BROADCAST to REPLICA; within
 * start, START: it says what came back. ROLE (peer: the leader, as far as the node knows), TERM and COMMIT also set
 * what people and conditions see of the node. */
void script_note(struct script *x, uint8_t kind, uint8_t detail, uint16_t peer, uint64_t term, uint64_t index,
                 uint64_t link, uint64_t value);
void script_voters(struct script *x, const char *ids_json); /* see user_node.voters */
/* The client that made the current proposal. Client 0 is the API. */
struct asker script_asker(const struct script *x);
/* The encoded command, if the proposal under way is an operation of a client (protocol_user.operations); else no
 * bytes. */
struct bytes script_command(const struct script *x);
bool script_is_transaction(const struct script *x);                         /* see qrt_ctx_is_transaction */
void script_changed_rule(struct script *x, const char *rule, bool differs); /* see user/rules.h */
/* Notes the value of that operation as a proposal, so that nodes may decide it. */
void script_note_written(struct script *x, uint64_t ticket, struct bytes value);
/* Named workloads (protocol/rpc.h). A request comes through `propose` with the ticket 0, and its value is its body. So
 * does a service's answer, whose body is followed by a line feed and the context of its call. */
void script_reply(struct script *x, const char *client, uint64_t number, struct bytes answer);
/* error: a name or a code. text: JSON. leader 0: the client is not sent to another node. */
void script_error(struct script *x, const char *client, uint64_t number, const char *error, const char *text,
                  uint16_t leader);
void script_call(struct script *x, const char *service, struct bytes body, struct bytes context);
bool script_is_neighbor(const struct script *x, uint16_t node);
/* A model of signatures, and no cryptography: a hash of the data and its signer. A node gets only its own, and the
 * client's for the request under way. Signer 0 stands for all clients. */
int64_t script_signature(uint16_t signer, struct bytes data);
int64_t script_sign(const struct script *x, struct bytes data);
int64_t script_sign_request(struct script *x, struct bytes data);
void *script_context(const struct script *x); /* that of its class */
bool *script_watched(struct script *x);       /* of this step: see user/impure.h */
void script_reject(struct script *x);         /* the current message is malformed */
uint64_t script_random(struct script *x);
uint64_t script_below(struct script *x, uint64_t count); /* of one draw; count 0: 2^64 */
int64_t script_mono(const struct script *x);
double script_now(const struct script *x); /* the same in seconds: see deadlines.h */
int64_t script_wall(struct script *x);
