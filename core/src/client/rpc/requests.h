/* What the clients of each workload ask, and which form the answers must have. */
#pragma once

#include "client/rpc/json.h"
#include "protocol/rpc.h"

enum answer_form {
    FORM_NONE = 0,
    FORM_ANY,
    FORM_INTEGER,
    FORM_LIST,
    FORM_TXN,
    FORM_LIST_TXN, /* its reads return lists */
    FORM_OFFSETS,
    FORM_MESSAGES,
};

struct request_type {
    const char *name;
    uint8_t function;                   /* enum history_function; 0: a history does not record it */
    const char *key, *value, *expected; /* the fields of the request that a history records; NULL: none */
    const char *answer;                 /* the one field of the reply; NULL: it has none */
    enum answer_form form;
    bool harmless;     /* it changes nothing, so without an answer it has failed */
    int32_t low, high; /* draw_plain draws the value from this range; both 0: each value is new */
};

#define REQUEST_TYPES_MAX 8

struct requests;
struct named_workload { /* a row of protocol/workloads.h */
    const char *model;  /* that judges its history (check/histories/models.c); NULL: the user's own */
    json_t *(*draw)(struct requests *r, uint16_t client, bool last, json_t *offsets); /* see requests_next */
    struct request_type requests[REQUEST_TYPES_MAX]; /* those that a history records come first */
    bool converges; /* all nodes must come to give the same answer, so each owes a final read */
    bool transacts; /* its history is judged at the isolation levels of the option consistency_models */
};
const struct named_workload *workload_row(int32_t workload);
const struct request_type *request_type_of(int32_t workload, const char *name);

struct key_in_use {
    int64_t key, uses;
};

struct requests { /* what all clients draw from */
    const struct rpc_options *options;
    const char *own; /* protocol_user.requests */
    uint16_t nodes, clients;
    struct random random;
    int64_t values, keys; /* how many were drawn */
    struct key_in_use *in_use;
    size_t in_use_count;
    bool omits_cas; /* lin-kv draws a read in its place, because more writes would cover lost ones */
};

void requests_begin(struct requests *r, uint64_t seed); /* after the first four fields were set */
void requests_clone(struct requests *to, const struct requests *from, const struct rpc_options *options);
void requests_free(struct requests *r);

/* The next body of a client, without msg_id. Clients count from 0 here. last: it is the final read. offsets: for
 * kafka, what the client polls next, by key. */
json_t *requests_next(struct requests *r, uint16_t client, bool last, json_t *offsets);
/* Reads one of the keys that clients have used; they count from 0. NULL: there are no more, or the final read has all. */
json_t *requests_audit(const struct requests *r, int64_t key);
void requests_retire_keys(struct requests *r);              /* later writes go to new keys */
json_t *requests_topology(const struct requests *r);        /* with the names that programs use */
void requests_gave_up(struct requests *r, uint16_t client); /* its operation has an unknown outcome */
/* Checks what a user gave as protocol_user.requests. */
qrt_status requests_check_own(const json_t *own, struct error *e);

/* Checks the value of a reply, which may be NULL. Returns what it should be, or NULL if it is right. loose: it may come
 * from Lua, which has one empty table and no null in tables. Such values are completed. */
const char *answer_fault(const struct request_type *t, const json_t *request, json_t **answer, bool loose);
