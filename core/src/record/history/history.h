/* Histories: what clients asked and what they were told, with overlapping operations and unknown outcomes.
 * The input of the linearizability checker, and a file format of its own. */
#pragma once

#include <stdint.h>

#include "base/array.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "base/rolling.h"
#include "base/status.h"
#include "record/history/ending.h"
#include "record/history/knowledge.h"

enum history_outcome {
    HISTORY_PENDING = 0, /* not answered when the run ended: unknown */
    HISTORY_OK = 1,
    HISTORY_FAILED = 2,  /* certainly not executed: leaves the history */
    HISTORY_UNKNOWN = 3, /* may have taken effect at any time after its invocation, or never */
};

/* What was asked; up to 12 the same numbers as enum command_operation's, which this layer does not see. */
enum history_function {
    HISTORY_GET = 1,
    HISTORY_PUT = 2,
    HISTORY_DELETE = 3,
    HISTORY_APPEND = 4,
    HISTORY_CAS = 5,
    HISTORY_SCAN = 6,
    HISTORY_READ = 7,
    HISTORY_WRITE = 8,
    HISTORY_ADD = 9,
    HISTORY_ACQUIRE = 10,
    HISTORY_RELEASE = 11,
    HISTORY_PROPOSE = 12,
    HISTORY_TRANSACTION = 13, /* value: its operations as they were asked; result: as they were answered; both as EDN */
    /* From here on, only the models of check/workloads/ know them. */
    HISTORY_ECHO = 14,
    HISTORY_GENERATE = 15,
    HISTORY_BROADCAST = 16,
    HISTORY_SEND = 17,   /* to a log. value: [[:send key message]]; result: [[:send key [offset message]]] */
    HISTORY_POLL = 18,   /* value: [[:poll]] or [[:poll {key offset}]]; result: [[:poll {key [[offset message]]}]] */
    HISTORY_ASSIGN = 19, /* the client chooses the keys that it polls, and where it goes on in each */
    HISTORY_CRASH = 20,  /* the client forgets that */
    HISTORY_TRANSFER = 21,
    HISTORY_CALL = 22, /* of a user's model. key: its name; value: its arguments; these and the result are JSON */
    /* Only the model kv knows these. */
    HISTORY_DELETE_PREFIX = 23, /* key: the prefix; result: the number of deleted keys */
    HISTORY_PUT_BOUND = 24,     /* a put whose key is deleted when a lock ends; expected: that lock's token */
};
#define HISTORY_LAST HISTORY_PUT_BOUND

/* Further facts about an operation, mostly from another tool's file. */
enum history_flag {
    HISTORY_KEY = 1, /* the key is not a string but another EDN form, as written: 7, :a, [1 2] */
    HISTORY_VALUE = 2,
    HISTORY_EXPECTED = 4,
    HISTORY_RESULT = 8,
    HISTORY_BLIND = 16,      /* an ok deletion that does not say whether there was anything */
    HISTORY_AFTER = 32,      /* follows its client's previous operation, although equal times overlap */
    HISTORY_STALE = 64,      /* a read that promises nothing about order */
    HISTORY_UNINVOKED = 128, /* a transaction of which only the completion is known; it begins where it ends */
    HISTORY_FINAL = 256,     /* a read after all faults were healed, and the nodes had time to recover */
    HISTORY_INITIAL = 512,   /* a read that has returned the initial value, whatever that is; else as QRT_ENOTFOUND */
    HISTORY_UNTOLD = 1024,   /* during parsing: the value that this operation writes is still missing */
};

/* Clients from here on have names: history_client gives them their numbers. */
#define HISTORY_NAMED UINT32_C(0xff000000)
/* The node "n3" is HISTORY_NODE(3). Nodes with other names are numbered as clients with names are. */
#define HISTORY_NODE(number) ((uint32_t)(number) + 1)

/* One operation. Text is stored in the history's arena; NULL data is nil, different from "". */
struct history_operation {
    uint32_t process; /* client number */
    uint8_t function; /* enum history_function */
    uint8_t outcome;
    uint16_t flags;                      /* enum history_flag, together */
    int64_t invoke_ns, return_ns;        /* INT64_MAX: open to the end */
    int64_t late_ns;                     /* how long it was due while its client was busy, or lacked a session */
    int64_t waited_ns;                   /* how long the client waited before an unknown outcome; 0: not known */
    uint64_t invoke_order, return_order; /* positions in the file or run; UINT64_MAX: open */
    struct bytes key;                    /* empty for a plain register */
    struct bytes value;                  /* argument: value put, written, appended, or cas's new value */
    struct bytes expected;               /* cas's expected value */
    struct bytes result;                 /* what a read returned, a failed cas found, an append's length, an add's sum,
                             a token; an empty value has data, nil says that nothing was told or found */
    int32_t status;                      /* qrt_status of the answer */
    uint32_t event,
        line;           /* the event and line of its end, or of its invocation if it is open; line 0: not from a file */
    uint32_t node;      /* that was asked; see HISTORY_NODE. 0: not known */
    const char *error;  /* the error that was its answer, in words; NULL: it got no such answer */
    uint64_t log_index; /* that its answer had; only a hint for the search of an order. 0: not known */
    /* Only a run knows the rest, for its figures. */
    uint32_t load;          /* its number, from 1; 0: a call of the user, or a named workload */
    uint32_t log_term : 23; /* the low bits of that of its answer */
    uint32_t watches : 1;   /* it waits for a change, so the time that it takes says nothing about the nodes */
    uint32_t group : 8;     /* the shard that was last asked */
};

#define HISTORY_TERM_MASK 0x7fffffu

/* Only for an operation that has returned. */
static inline int64_t history_latency(const struct history_operation *op) {
    return op->return_ns - op->invoke_ns + op->late_ns;
}

/* When the client stopped waiting for the operation; INT64_MAX: it still waits, or that is not known. */
static inline int64_t history_ended(const struct history_operation *op) {
    return op->outcome == HISTORY_UNKNOWN && op->waited_ns ? op->invoke_ns + op->waited_ns : op->return_ns;
}

/* Whether `op` began after `before`, an answered operation of the same client, had ended. */
static inline bool history_follows(const struct history_operation *before, const struct history_operation *op) {
    return before->return_order < op->invoke_order || (op->flags & HISTORY_AFTER && before->return_ns <= op->invoke_ns);
}

/* Whether the machine answered with an error that tells nothing about its state. It has changed nothing then. */
static inline bool history_refused(const struct history_operation *op) {
    return op->outcome == HISTORY_OK && op->status != QRT_OK && op->status != QRT_ECAS && op->status != QRT_ENOTFOUND;
}

/* A transaction's operations, with the answers that it got. */
static inline struct bytes history_told(const struct history_operation *op) {
    return op->result.data && op->outcome != HISTORY_FAILED ? op->result : op->value;
}

struct nemesis_entry {            /* of a file: the nemesis injects faults, and is not a client */
    struct bytes function, value; /* as they are written there; empty for nil */
    int64_t time_ns, end_ns;      /* end_ns INT64_MAX: the entry is an event, and not a whole operation */
};

/* Callbacks that run after each call of history_invoke and history_return. */
struct history_sink {
    void (*invoked)(void *context, size_t number, const struct history_operation *op);
    void (*returned)(void *context, size_t number, const struct history_operation *op, int64_t time_ns);
    void *context;
};

/* The operations that history_trim has dropped. They began before all others. */
struct history_dropped {
    uint64_t count;
    struct endings endings;               /* only of a run, as is the rest */
    uint64_t functions[HISTORY_LAST + 1]; /* by enum history_function */
    int64_t first_ns;                     /* when the first was due */
};

enum load_mark {
    LOAD_BEGINS,
    LOAD_ASKS,   /* its clients ask for sessions before their first operations */
    LOAD_SERVED, /* the first of them gets one */
    LOAD_ENDS,   /* its last client is done */
    LOAD_MARKS
};

struct history_load {
    int64_t at[LOAD_MARKS]; /* INT64_MAX: not yet, or never */
    uint64_t first;         /* the number of operations before it */
    int64_t duration_ns;    /* 0: it has none */
};

struct history_unsent {
    int64_t time_ns;
    uint32_t load;
};

struct history_latest { /* what only the report of the latest load needs. Without a load, it is about all clients */
    uint32_t clients;
    uint64_t waiting;         /* requests that are due, and have no client yet */
    uint64_t resent, answers; /* requests that were sent again after silence; answers, also those that came too late */
    uint64_t restarted;       /* committed transactions whose first try had failed */
    int64_t session_wait_ns;  /* the longest wait for a session between two operations */
    struct history_dropped dropped;
};

struct history {
    struct history_operation *operations; /* in order of invocation */
    size_t count, capacity;
    uint64_t order;                      /* next position */
    void *arena;                         /* owned text, see history.c */
    uint64_t text_size;                  /* of all text in it */
    struct bytes unread;                 /* the file's ignored columns, separated by commas */
    bool json;                           /* the file is JSON or a table, so errors must not use the words of EDN */
    ARRAY(struct bytes) names;           /* of the clients from HISTORY_NAMED on */
    ARRAY(struct nemesis_entry) nemesis; /* in the order of the file */
    /* Of a run: when operations of endless loads failed because their client got no session. Nothing was drawn for
     * them, so they are not among the operations. */
    ARRAY(struct history_unsent) unsent;
    ARRAY(struct history_load) loads; /* of a run; by their numbers, from 1 */
    struct history_latest latest;
    struct history_dropped dropped;
    /* Of a run: the highest log index that a client was told, and whether a client has waited for a change. */
    uint64_t committed;
    bool waited;
    /* Of a run without shards: a client has used a scan, a transaction, a bound key, or the deletion of or a wait for a
     * prefix. Their checker needs the log indices. */
    bool spanning;
    struct knowledge known;
    struct history_sink sink;
};

void history_init(struct history *h);
void history_free(struct history *h);
static inline uint64_t history_memory(const struct history *h) {
    return h->count * sizeof *h->operations + h->text_size + knowledge_memory(&h->known);
}
/* Shares the text and copies the operations; the two may then grow independently, also on two threads. The copy has no
 * sink. */
void history_clone(struct history *to, const struct history *from);
/* Drops the oldest operations of a run, also pending ones, until history_memory is at most `bytes`. */
void history_trim(struct history *h, uint64_t bytes);
/* Longer values are kept as "<200000 bytes, 0a1b2c3d4e5f6071>", their length and rolling hash: a run may write
 * gigabytes. That is all that a verdict needs, also where something is appended to them. */
#define HISTORY_VALUE_MAX 4096
/* False if the text is not such a digest. */
bool history_digest_read(struct bytes text, struct rolling *roll);
struct rolling history_rolling(struct bytes value); /* of a value, or of the one that a digest stands for */
/* Both copy the given bytes. invoke returns the operation's number, which also counts dropped operations. */
size_t history_invoke(struct history *h, const struct history_operation *op);
void history_return(struct history *h, size_t number, enum history_outcome outcome, qrt_status status,
                    struct bytes result, int64_t time_ns);
void history_add_load(struct history *h);
void history_keep_error(struct history *h, struct history_operation *op, struct bytes text); /* copies it */
/* Parsers append to h; after an error h is as it was. The format is recognised: events as EDN, as JSON, as Jepsen's log
 * lines and its history.txt (events.h says what each key means), and our own JSON. Errors name line and column. */
qrt_status history_parse(struct history *h, struct bytes text, struct error *e);
/* For Jepsen's tools. Reads back to the same operations; positions and, where the run had none, times are
 * the lines'. */
void history_print_edn(const struct history *h, struct buffer *out);
/* Reads back to exactly the same history. */
void history_print_json(const struct history *h, struct buffer *out);

/* Appends one more action to the text of a transaction, which "]" ends: [[:r "a" "1"] [:w "a" "2"]. function: r, w,
 * append or, for a key that is deleted, d; NULL value: nil. */
void history_print_action(struct buffer *out, const char *function, struct bytes key, struct bytes value);
/* The same for a read of a list, whose elements each have a space after them. */
void history_print_list(struct buffer *out, struct bytes key, struct bytes elements);
/* Reads such a text: function, key and value of each action. False: there are no more. */
struct edn_reader;
struct edn_form;
struct edn_reader history_actions(struct bytes transaction);
bool history_action_next(struct edn_reader *actions, struct edn_form *three);
/* Prints an operation as a transaction, with the answers that it got. */
void history_print_transaction(const struct history_operation *op, struct buffer *out);
/* The same history, each operation as a transaction. QRT_EPARSE: an operation cannot be converted. `to` is to be
 * freed in any case. */
qrt_status history_as_transactions(const struct history *h, struct history *to, struct error *e);

/* The first scan of a run's client, deletion of a prefix or bound put; NULL: the history has no such operation. */
const struct history_operation *history_first_spanning(const struct history *h);
size_t history_scans(const struct history *h); /* how many of our own scans were answered */
/* Counts the operations by enum history_outcome. */
void history_outcomes(const struct history *h, size_t of[4]);
/* A client's name as text for people: its number, or what the file calls it. */
void history_print_client(const struct history *h, uint32_t process, struct buffer *out);
void history_print_node(const struct history *h, uint32_t node, struct buffer *out); /* the same; node is not 0 */
const char *history_function_name(uint8_t function); /* "get", ...; NULL for an unknown function */
uint8_t history_function_find(struct bytes name);    /* 0 for none */

/* After an operation with an unknown outcome, client 7 of a cluster continues as process 100007, 200007, and so on. */
#define HISTORY_PROCESS_STEP 100000u
static inline uint32_t history_client_of(const struct history_operation *op) {
    return op->line || op->process >= HISTORY_NAMED ? op->process : op->process % HISTORY_PROCESS_STEP;
}
