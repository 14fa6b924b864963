/* What a client does, beside an operation's own request, so that transactions end (shard/txn_commands.h): the steps of its own
 * transaction, and those that free a key which another one has locked. One request after another, each for one slot. */
#pragma once

#include "shard/routes.h"
#include "history/history.h"
#include "machine/tree.h"
#include "shard/txn_commands.h"

enum errand_kind {
    ERRAND_OTHER = 0,       /* the operation is no transaction, and has met a lock */
    ERRAND_SWEEP = 1,       /* the same, of client/roles/sweeper.h: it ends a committed transaction in all slots */
    ERRAND_TRANSACTION = 2, /* the operation is one */
    ERRAND_LISTS = 3,       /* the same, and its values are lists */
};

struct tries { /* what a client remembers of its transactions */
    uint32_t count;
    struct transaction_id refused; /* the last try that met a conflict; session 0: none, or the next try has begun */
};

struct errand {
    struct buffer request; /* the one under way; empty: that of the operation itself */

    struct transaction_holder holder; /* has locked what is wanted; session 0: nobody */
    uint8_t waits;                    /* how often it was given time to end */
    uint8_t frees;                    /* enum transaction_order_kind: the step that ends it; 0: none yet */
    bool written;                     /* it was committed */
    struct slot_set unfinished;       /* of its slots */

    uint8_t kind; /* enum errand_kind */
    uint8_t step; /* enum transaction_order_kind */
    struct transaction_id id;
    struct slot_set locked; /* slots that have prepared, and are still to finish */
    qrt_status result;      /* QRT_MORE: not decided, or to be begun again */
    struct buffer asked;    /* of the steps in the request under way: u32 number, u8 kind, u16 slot */
    struct tree done;       /* number of each step that is prepared -> what it has read */
    struct buffer text;     /* for errand_tell */
};

enum errand_turn {
    ERRAND_OVER = 0,  /* the operation has its answer */
    ERRAND_SENDS = 1, /* the next request follows */
    ERRAND_WAITS = 2, /* the same after a pause: somebody else is to go on first */
};

static inline bool errand_transacts(const struct errand *e) {
    return e && e->kind >= ERRAND_TRANSACTION;
}
struct errand *errand_new(enum errand_kind kind);
/* Gives a transaction its id: a new one, or that of the try before, if the operation says that it is another try. */
void errand_name(struct errand *e, struct tries *t, uint64_t session, struct bytes operation);
void errand_free(struct errand *e); /* NULL is allowed, also below */
struct errand *errand_clone(const struct errand *e);
uint64_t errand_fingerprint(const struct errand *e);
/* Writes the next request. operation: that of the operation itself. */
void errand_next(struct errand *e, const struct routes *r, struct bytes operation);
/* The group has answered. *status: of ERRAND_OVER, how the operation ended. */
enum errand_turn errand_told(struct errand *e, struct routes *r, qrt_status *status, struct bytes data);
/* Whether the operation may have been executed if the request under way was. */
bool errand_decides(const struct errand *e);
/* Of a transaction that is over: what its reads have found, one after another (transaction_found_next). */
struct bytes errand_answer(struct errand *e, struct bytes operation);
/* A transaction as histories have it: [[:r "a" "1"] [:w "a" "2"]]; once it is committed, with what its reads have found. */
struct bytes errand_tell(struct errand *e, struct bytes operation);
