/* The clients of a user's register in a search. Each client makes its operations one after another. An operation begins
 * when it arrives at a node, and ends when its answer leaves the node. Delays between client and node would only make
 * more operations overlap, and so allow more orders.
 *
 * A state has as much of the history as linearizability depends on: the answers, and which operation ended before which
 * began. The checker of check/linear judges each such history once.
 *
 * An operation that is refused, fails or is lost in a crash stays open, and its client makes no further operation. */
#pragma once

#include "base/array.h"
#include "machine/command.h"
#include "tools/explore/model/nodes.h"

struct wanted;

struct register_history {                   /* by operation; it has no padding */
    uint8_t after[EXPLORE_PROPOSALS_MAX];   /* bit i: the operation i had ended when this one began */
    uint8_t answers[EXPLORE_PROPOSALS_MAX]; /* of register_answer */
    uint8_t begun, unused[3];               /* bit i: the operation i has begun */
};
enum { REGISTER_WORDS = sizeof(struct register_history) / sizeof(uint32_t) };

struct register_operation {
    struct command command;
    struct buffer encoded;
    uint8_t client; /* from 1 */
    uint8_t number; /* of its request, as a simulated client counts them */
    bool opens;     /* it is its client's first write or cas, and a session is opened before it */
};

struct register_clients {
    struct register_operation operations[EXPLORE_PROPOSALS_MAX]; /* client by client */
    uint32_t count;
    ARRAY(struct register_history) judged; /* the linearizable histories that have an answer */
    struct lookup judged_by;
    struct buffer why; /* the last history, if it is not linearizable */
};

/* If the user's protocol is a register: creates w->clients, and makes their operations the proposals. */
qrt_status register_read(struct wanted *w);
void register_free(struct register_clients *c); /* NULL is allowed */

/* Whether the client of that operation has the answer to its previous one. */
bool register_is_due(const struct register_clients *c, const struct register_history *h, uint32_t operation);
struct event register_request(const struct register_clients *c, uint32_t operation);
/* What a reply tells the client, as a number; 0: the operation was refused or has failed. */
uint8_t register_answer(const struct register_clients *c, uint32_t operation, const struct effect *reply,
                        const uint8_t *arena);
/* Why that reply cannot answer the operation; NULL: it can. */
const char *register_misanswers(const struct register_clients *c, uint32_t operation, const struct effect *reply);
/* Adds the operations that begin or end in that step. */
void register_record(struct register_history *h, const struct reaction *r);

bool register_has_answer(const struct register_history *h);
bool register_violated(struct register_clients *c, const struct register_history *h);
/* "c2's read with "a"". */
void register_say(const struct register_clients *c, uint32_t operation, uint8_t answer, struct buffer *out);
