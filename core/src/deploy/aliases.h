/* The clients of a standalone node. Clients choose their ids and request numbers, so two of them may choose the same.
 * Inside the node, a client has an alias instead of its id, and its request numbers are shifted.
 *
 *   alias 7   | numbers of its first client | of its second | of its current client ...
 *                                                           ^ low                   ^ high
 *
 * Invariants
 *  1. An alias never gives out a number twice, and only an answer from low to high is delivered. So an answer reaches the
 *     request that caused it, or is dropped, however late it comes.
 *  2. An alias passes to another client only when it is idle. If no alias is idle, the new client has to wait.
 *  3. A client that has been silent for ALIAS_SILENT_NS has given up, and its alias is idle.
 *  4. An alias is opening until its client uses the new session, or for ALIAS_OPENING_NS. */
#pragma once

#include "base/array.h"
#include "machine/tree.h"

#define ALIAS_SILENT_NS INT64_C(30000000000)
#define ALIAS_OPENING_NS INT64_C(1000000000)

enum alias_state {
    ALIAS_IDLE,
    ALIAS_ASKING,  /* a request has no answer yet */
    ALIAS_OPENING, /* it has asked for a session, and has not used it yet */
    ALIAS_PARKED,  /* it waits for a key or a lock */
    ALIAS_STATES
};

struct alias_numbers {
    uint64_t low, high; /* low > high: the client has sent none */
    uint64_t shift;
};

struct last_request { /* of a client, to recognise its copies; zeroed for a new client */
    uint64_t number, hash;
    uint8_t operation;
    bool pending;
    uint64_t term;        /* the node's, when the host got it */
    struct buffer answer; /* the frame, if it is kept */
};

struct alias {
    uint16_t id, client; /* inside the node; the client's own */
    int fd;              /* of its connection */
    struct last_request last;
    enum alias_state state;
    int64_t since;
    struct alias *older, *newer;     /* in the same state */
    struct buffer key;               /* client, route */
    struct alias_numbers numbers[2]; /* by their highest bit: renewals of locks are counted separately */
};

struct aliases { /* zero it, and set the first two fields */
    size_t limit;
    uint64_t first; /* all numbers are above it; at most 2^63 */
    ARRAY(struct alias *);
    struct tree by_key;
    struct {
        struct alias *oldest, *newest;
        size_t count;
    } in[ALIAS_STATES];
};

void aliases_free(struct aliases *t);
/* The alias of the client on that connection. route: at most 255 bytes. NULL: all aliases are in use. */
struct alias *aliases_take(struct aliases *t, struct bytes route, uint16_t client, int64_t now);
/* The alias whose current client has sent that number; NULL: that client is gone. */
struct alias *aliases_find(const struct aliases *t, uint16_t id, uint64_t number);
void aliases_set_state(struct aliases *t, struct alias *a, enum alias_state state, int64_t now);

uint64_t alias_number_in(struct alias *a, uint64_t own);
uint64_t alias_number_out(const struct alias *a, uint64_t number);
struct bytes alias_route(const struct alias *a);
