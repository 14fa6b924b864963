/* The checkers' events of a class with `durable`, derived from the changes of its attributes. A rule changes the state,
 * so it cannot forget a note.
 *
 *   checker          attributes                       events
 *   replicated-log   term role leader log commit      term, role, truncate, append, commit, apply
 *   consensus        promised accepted decided        ballot, decide
 *   atomic-commit    status                           state, vote, decide
 *
 * A row applies if its checker judges the class, and the constructor gives the attributes their first values. What a
 * node answers to a client counts as its commit or decision too. */
#pragma once

#include "protocol/protocol.h"
#include "protocol/script/durable.h"

enum watched {
    WATCHED_TERM,
    WATCHED_ROLE,
    WATCHED_LEADER,
    WATCHED_LOG,
    WATCHED_COMMIT,
    WATCHED_PROMISED,
    WATCHED_ACCEPTED,
    WATCHED_DECIDED,
    WATCHED_STATUS,
    WATCHED_COUNT
};

enum derived_row { DERIVED_LOG, DERIVED_DECREE, DERIVED_TRANSACTIONS, DERIVED_ROWS };

struct derived { /* of a node; zero-initialise */
    bool rows[DERIVED_ROWS];
    struct buffer seen[WATCHED_COUNT]; /* as messages would have them; not the log and the status, which grow */
    struct buffer entries, texts;      /* the log as a list of struct derived_entry, and the values of these */
    struct buffer requests;            /* struct derived_request: the latest proposals that have no answer yet */
    uint64_t decided;                  /* the hash of the value that it has decided last; 0: it has not decided */
};

struct sighting {                  /* of a watched attribute */
    const struct attribute *value; /* NULL: its row does not apply */
    const struct edit *edit;
};

struct derivation { /* of one step */
    const struct declaration *of;
    uint16_t node;
    uint64_t ticket;       /* of the proposal that the step handles, until an entry or a transaction has it; or 0 */
    uint64_t digest;       /* of that proposal, if it is a transaction */
    uint16_t participants; /* likewise */
    bool takes_part;       /* the node is one of them */
    uint64_t begun;        /* the transaction that the step has begun, or 0 */
    bool asked;            /* the step handles a message "prepare" */
    struct buffer events;  /* qrt_event: what the calls below derive */
    struct error *error;   /* set if an attribute has the wrong form */
};

const char *derived_name(enum watched attribute);
enum derived_row derived_row_of(enum watched attribute);
bool derived_is_judged(const struct declaration *of, enum derived_row row);
/* Whether these values of a new node, by enum watched, are those that the row needs. */
bool derived_fits(enum derived_row row, const struct bytes *values);

void derived_free(struct derived *d);
struct derived derived_copy(const struct derived *from);
/* At a start, with the values that the node has recovered. */
void derived_begin(struct derived *d, const struct sighting *now, struct derivation *step);
void derived_update(struct derived *d, const struct sighting *now, struct derivation *step);
/* The coordinator's own vote on the transaction that the step has begun. detail: qrt_vote. */
void derived_vote(uint8_t detail, struct derivation *step);
/* For each answer to a proposal, after derived_update. To the answer of a transaction it gives the index and the word
 * that a built-in protocol has. */
void derived_answer(struct derived *d, uint64_t ticket, bool succeeds, uint64_t *index, struct bytes *answer,
                    struct derivation *step);
/* Whether a note of the node itself would repeat a derived event. */
bool derived_covers(const struct derived *d, uint8_t kind, uint64_t index, uint64_t value);

uint64_t derived_log_length(const struct derived *d);
bool derived_entry(const struct derived *d, uint64_t index, struct entry *entry); /* as protocol_log.entry */
