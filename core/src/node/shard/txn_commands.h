/* The commands of a transaction over keys of several groups. The client that began the transaction writes them to
 * the logs of these groups. A transaction compares, reads and writes, as Sinfonia's minitransactions do (Aguilera et
 * al. 2007). Coordinator and participants are replicated groups, so votes, locks and decisions survive the loss of
 * any minority (Gray and Lamport, "Consensus on Transaction Commit", 2006).
 *
 *   prepare (each group) --> commit (coordinator) --> finish (the others) --> forget (coordinator)
 *            '-- refused --> abort (coordinator) ---> finish (the others)
 *
 * A command is for a slot, and goes to the group that has this slot now. Locks and pending writes move with their
 * slots. The first slot that is prepared keeps the decision, which moves with it: its group is the coordinator.
 *
 * Invariants
 *  1. A prepared key is locked. Until the transaction ends, no other client writes the key, or reads it if it will
 *     be written.
 *  2. The coordinator's first decision is final. A client that meets a lock may ask for an abort, and learns the
 *     decision; so a client that is gone leaves no lock for ever. If no client wants the keys,
 *     client/roles/sweeper.c asks.
 *  3. A transaction that its coordinator does not know was aborted, or has finished everywhere. The coordinator
 *     forgets a committed transaction when each of its slots was written, in whichever group.
 *  4. Each try of a transaction has its own locks and its own decision. The next try begins when this one can no
 *     longer commit. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/slots.h"
#include "base/status.h"

#define TRANSACTION_SIZE_MAX (512u * 1024u) /* bytes of its steps, and of what it reads in one group */

/* The numbers follow those of enum move_command_kind. Commit, abort and finish end the transaction in all slots that
 * the group has. They answer with a struct slot_set: the slots of `slots`, or of the decision, that are still to
 * finish. Their status is QRT_ECONFLICT if the transaction was aborted. */
enum txn_command_kind {
    TRANSACTION_ALONE = 80,   /* all keys are in one group: prepare and commit at once */
    TRANSACTION_PREPARE = 81, /* compare, then lock. Answer: what reads find */
    TRANSACTION_COMMIT = 82,  /* to the coordinator; slots: all slots of the transaction */
    TRANSACTION_ABORT = 83,   /* the same, but an earlier commit is final */
    TRANSACTION_FINISH = 84,  /* to each other group; number: 1 if it was committed */
    TRANSACTION_FORGET = 85,  /* to the coordinator: all slots except these have finished */
    TRANSACTION_OVERDUE = 86, /* a read: refused by a transaction that is open here since index `number` or before */
};

struct transaction_id {
    uint64_t session; /* of its client; 0: none */
    uint32_t number;  /* among the transactions of that client, from 1 */
    uint16_t attempt; /* which try, from 1 */
    uint16_t slot;    /* the slot that keeps the decision of this try */
};

struct txn_command {
    uint8_t kind;
    uint16_t slot; /* the slot that it is for: that of the first step, if there are steps */
    struct transaction_id id;
    uint64_t number;
    struct slot_set slots; /* from TRANSACTION_COMMIT on */
    struct bytes steps;    /* of earlier kinds: one step after another */
};

struct transaction_holder { /* the transaction that keeps a key of the slot locked, or its decision open */
    struct transaction_id id;
    uint64_t slot;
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
static inline bool transaction_same(const struct transaction_id *a, const struct transaction_id *b) {
    return !memcmp(a, b, sizeof *a);
}
void txn_command_write(const struct txn_command *o, struct buffer *out);
bool txn_command_read(struct bytes command, struct txn_command *o); /* false: it is another kind of command */
/* KEY_SLOTS: the command is for a certain group, or is of another kind. */
uint16_t txn_command_slot(struct bytes command);
void transaction_step_write(const struct transaction_step *s, struct buffer *out);
bool transaction_step_next(struct reader *steps,
                           struct transaction_step *s); /* false: at the end, or malformed, as the reader says */
/* Whether the command is a whole transaction, as a user submits it: TRANSACTION_ALONE with well-formed steps. Its
 * number is 1 if it retries the last transaction that met a conflict. */
bool transaction_is_whole(struct bytes command);
/* The result of a read is u8 1, or 0 for an absent key, and the value as u32 size and bytes. NULL data: absent. */
void transaction_found_write(struct bytes value, struct buffer *out);
struct bytes transaction_found_next(struct reader *answer);
/* Reads the answer to a client that wants a locked key: status QRT_EBUSY, and the holder. */
static inline bool transaction_holds(qrt_status status, struct bytes data, struct transaction_holder *holder) {
    if (status != QRT_EBUSY || data.size != sizeof *holder) return false;
    memcpy(holder, data.data, sizeof *holder);
    return holder->id.session && holder->id.slot < KEY_SLOTS && holder->slot < KEY_SLOTS;
}
