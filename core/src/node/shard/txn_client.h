/* The client's side of transactions (node/shard/txn_commands.h). It sends the steps of the client's own transaction, and
 * the steps that end another transaction whose lock is in the way. It sends one request at a time, each for one
 * slot.
 *
 * A client that meets a lock waits for a quarter to a half of retry_ns before it asks for an abort. Its trace events
 * have the transaction's number as `index`, and the try as `term`. */
#pragma once

#include "machine/tree.h"
#include "node/shard/routes.h"
#include "node/shard/txn_commands.h"
#include "record/history/history.h"

enum txn_client_kind {
    TXN_CLIENT_OTHER = 0,       /* the operation is not a transaction, and has met a lock */
    TXN_CLIENT_SWEEP = 1,       /* the same for the sweeper, which ends a committed transaction in all slots */
    TXN_CLIENT_TRANSACTION = 2, /* the operation is a transaction */
    TXN_CLIENT_LISTS = 3,       /* the same, and its values are lists */
};

struct tries { /* what a client remembers of its transactions */
    uint32_t count;
    struct transaction_id refused; /* the last try that met a conflict; session 0: none, or the next try has begun */
};

struct txn_client {
    struct buffer request; /* the request under way; empty: the operation's own request */

    struct transaction_holder holder; /* the transaction whose lock is in the way; session 0: there is no such lock */
    uint8_t waits;                    /* how often the holder was given time to end */
    uint8_t frees;                    /* enum txn_command_kind: the step that ends the holder; 0: not yet chosen */
    bool written;                     /* the holder has committed */
    struct slot_set unfinished;       /* the holder's slots that are still to finish */

    uint8_t kind; /* enum txn_client_kind */
    uint8_t step; /* enum txn_command_kind */
    struct transaction_id id;
    struct slot_set locked; /* slots that have prepared, and are still to finish */
    qrt_status result;      /* QRT_MORE: not decided, or to be begun again */
    struct buffer asked;    /* of the steps in the request under way: u32 number, u8 kind, u16 slot */
    struct tree done;       /* number of each step that is prepared -> what it has read */
    struct buffer text;     /* for txn_client_tell */
};

enum txn_client_turn {
    TXN_CLIENT_OVER = 0,  /* the operation has its answer */
    TXN_CLIENT_SENDS = 1, /* the next request follows */
    TXN_CLIENT_WAITS = 2, /* the same after a pause, in which another transaction can finish */
};

static inline bool txn_client_transacts(const struct txn_client *e) {
    return e && e->kind >= TXN_CLIENT_TRANSACTION;
}
struct txn_client *txn_client_new(enum txn_client_kind kind);
/* Gives a transaction its id: a new one, or that of the try before, if the operation says that it is another try. */
void txn_client_name(struct txn_client *e, struct tries *t, uint64_t session, struct bytes operation);
/* Without shards, the operation's own request is the only one. Returns whether the transaction writes. */
bool txn_client_alone(struct txn_client *e, struct bytes operation);
void txn_client_free(struct txn_client *e); /* NULL is allowed, also below */
struct txn_client *txn_client_clone(const struct txn_client *e);
uint64_t txn_client_fingerprint(const struct txn_client *e);
/* Writes the next request. operation: the operation's own request. */
void txn_client_next(struct txn_client *e, const struct routes *r, struct bytes operation);
/* Takes a group's answer. With TXN_CLIENT_OVER, *status is the result of the operation. */
enum txn_client_turn txn_client_told(struct txn_client *e, struct routes *r, qrt_status *status, struct bytes data);
/* Whether the operation may have been executed if the request under way was. */
bool txn_client_decides(const struct txn_client *e);
/* The results of the reads of a finished transaction, one after another (transaction_found_next), or the reason for
 * its refusal. last: the last answer. */
struct bytes txn_client_answer(struct txn_client *e, struct bytes operation, struct bytes last);
/* A transaction as histories have it: [[:r "a" "1"] [:w "a" "2"]]; once it is committed, with what its reads have found. */
struct bytes txn_client_tell(struct txn_client *e, struct bytes operation);
