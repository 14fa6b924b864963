/* Orders that carry out a transaction over keys of several groups: commands in the logs of these groups, from the client that began it.
 * It compares, reads and writes, as Sinfonia's minitransactions do (Aguilera et al. 2007). Coordinator and participants are replicated
 * groups, so votes, locks and decisions survive any minority (Gray and Lamport, "Consensus on Transaction Commit", 2006).
 *
 *   prepare (each group) --> commit (coordinator) --> finish (the others) --> forget (coordinator)
 *            '-- refused --> abort (coordinator) ---> finish (the others)
 *
 * The first group that prepares is the coordinator. The index of that entry is the transaction's id there, which never repeats.
 *
 * Invariants
 *  1. A prepared key is locked: nobody else reads what will be written there, or writes it, before the transaction has ended.
 *  2. The coordinator's first decision stands. Whoever meets a lock may ask for an abort, and is told what was decided; so a client that
 *     is gone leaves no lock for ever. Where nobody wants the keys, client/sweeper.h asks.
 *  3. A transaction that its coordinator does not know was aborted, or has finished everywhere. The coordinator forgets a committed one
 *     when each of its groups has written. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"

#define TRANSACTION_SIZE_MAX (512u * 1024u) /* bytes of its steps, and of what it reads in one group */

/* Beyond enum slot_order_kind. */
enum transaction_order_kind {
    TRANSACTION_ALONE = 80,   /* all keys are of one group: the same as to prepare and to commit */
    TRANSACTION_PREPARE = 81, /* compare, then lock; id.index 0: it begins here. Answer: its id, what reads find */
    TRANSACTION_COMMIT = 82,  /* to the coordinator; groups: the others. QRT_ECONFLICT: it was aborted */
    TRANSACTION_ABORT = 83,   /* the same. Answer: u64 groups that are still to write, if it was committed */
    TRANSACTION_FINISH = 84,  /* to each other group; groups: not 0 if it was committed */
    TRANSACTION_FORGET = 85,  /* to the coordinator: these groups have finished */
    TRANSACTION_OVERDUE = 86, /* a read: refused by a transaction that is open here since id.index, or longer */
};

struct transaction_id {
    uint64_t index; /* 0: none */
    uint64_t group;
};

struct transaction_order {
    uint8_t kind;
    struct transaction_id id;
    uint64_t groups;    /* bit g - 1 is group g */
    struct bytes steps; /* one behind the other */
};

enum transaction_step_kind {
    STEP_IS = 1, /* the key has this value */
    STEP_ABSENT = 2,
    STEP_PUT = 3,
    STEP_DELETE = 4,
    STEP_READ = 5, /* the answer has its value, with what earlier steps write */
    STEP_APPEND = 6,
};

struct transaction_step {
    uint8_t kind;
    struct bytes key, value;
};

static inline bool step_writes(uint8_t kind) {
    return kind == STEP_PUT || kind == STEP_DELETE || kind == STEP_APPEND;
}
static inline uint64_t group_bit(uint64_t group) {
    return UINT64_C(1) << (group - 1);
}
void transaction_order_write(const struct transaction_order *o, struct buffer *out);
bool transaction_order_read(struct bytes command, struct transaction_order *o); /* false: it is something else */
void transaction_step_write(const struct transaction_step *s, struct buffer *out);
bool transaction_step_next(struct reader *steps,
                           struct transaction_step *s); /* false: at the end, or malformed, as the reader says */
/* Whether it is a whole transaction, as a client is given it: TRANSACTION_ALONE, with sound steps. */
bool transaction_is_whole(struct bytes command);
/* What a read has found is u8 1, or 0 for an absent key, and the value as u32 size and bytes. NULL data: absent. */
void transaction_found_write(struct bytes value, struct buffer *out);
struct bytes transaction_found_next(struct reader *answer);
/* An answer to whoever wants a key that a transaction has locked: status QRT_EBUSY, and the id. */
static inline bool transaction_holds(qrt_status status, struct bytes data, struct transaction_id *id) {
    if (status != QRT_EBUSY || data.size != sizeof *id) return false;
    memcpy(id, data.data, sizeof *id);
    return id->index && id->group;
}
