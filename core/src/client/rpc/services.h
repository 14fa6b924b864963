/* The services that nodes may call.
 *
 *   lin-kv   read, write and cas on one state
 *   seq-kv   the same, but a request that changes nothing may see any recent state since the last that its sender saw
 *   lww-kv   each request goes to one of two replicas, which now and then merge; the later write wins
 *   lin-tso  ts counts from 0 */
#pragma once

#include "base/random.h"
#include "client/rpc/json.h"
#include "machine/tree.h"

#define SEQ_KV_STATES 32 /* that it remembers */

struct lww_replica {
    struct tree values, stamps; /* by key; a stamp is the clock at the key's last write */
    struct tree fresh;          /* the keys that the other replica has not merged */
    uint64_t clock;
};

struct services { /* zeroed, with a random stream; keys and values are JSON */
    struct tree lin;
    struct tree seq[SEQ_KV_STATES]; /* state i is at i % SEQ_KV_STATES */
    uint64_t seq_last;
    struct tree seq_seen; /* by sender: the number of a state */
    struct lww_replica lww[2];
    int64_t timestamp;
    struct random random;
};

/* False: the body is a reply, which a service does not answer. */
bool services_take(const json_t *body);

/* Executes a request. Returns the body of the reply, without in_reply_to. */
json_t *services_answer(struct services *s, uint16_t service, uint16_t sender, const json_t *request);
void services_clone(struct services *to, const struct services *from);
uint64_t services_fingerprint(const struct services *s);
void services_free(struct services *s);
