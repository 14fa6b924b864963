/* Deliveries that commute are followed in one order.
 *
 * Two orders of the same deliveries often leave the nodes, the account and the bounds alike, and differ only in what
 * was sent on the way: a refusal, or an older commit index. The search then goes on from one state instead of two. That
 * state, a pool, has the messages of all orders that led to it. It is tried again whenever it gains a message.
 *
 * Why `complete` is right. A message may always stay undelivered, so a state with more messages can do all that it can
 * do with fewer. By induction each real state that is k steps away has a pool after k levels, with its places, its
 * account and all its messages. So if no pool violates a property, no real state does.
 *
 * The converse does not hold: a pool may combine messages that no single run has. So a violation of a pool proves
 * nothing, and the search begins again without pools. That also gives the shortest run.
 *
 * Pools are numbered as `seen` numbers their fingerprints. Zero-initialise, then use. */
#pragma once

#include "base/array.h"
#include "tools/explore/search/frontier.h"

struct pool {
    uint32_t *state;
    uint32_t count; /* words */
    bool grown;     /* since it was last tried */
};

struct pools {
    ARRAY(struct pool);
    struct words grown; /* their numbers */
    uint64_t words;     /* of all their states */
};

/* The key of a state's pool: its header, and its messages of the kind protocol_untimed.unpooled. Uses the room after
 * the state. */
struct fingerprint pools_print(const struct system *s, struct words *state);
/* Whether that pool has all messages of the state. Several threads may ask while nothing is added. */
bool pools_have(const struct pools *p, uint32_t number, size_t header, const uint32_t *state, size_t count);
/* Adds the messages of the state to that pool, or makes the next pool of it. */
void pools_add(struct pools *p, uint32_t number, size_t header, const uint32_t *state, size_t count);
/* Puts the pools that have grown into the frontier. */
void pools_flush(struct pools *p, struct frontier *f);
uint64_t pools_memory(const struct pools *p);
void pools_free(struct pools *p);
