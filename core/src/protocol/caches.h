/* Client caches with leases: definitions shared by the leader (node/keys/leases.h) and the client (client/cache.h). A
 * protocol needs no code for caches. It sets protocol_reads.caches and lists CACHE_BUGS among its bugs. */
#pragma once

#include "protocol/protocol.h"

enum cache_bug {
    CACHE_WRITE_BEFORE_RELEASE = 0,
    CACHE_NEW_LEADER_WRITES = 1,
    CACHE_LEASE_DURING_WRITE = 2,
    CACHE_OVERTAKEN_ANSWER = 3,
};

/* clang-format off */
#define CACHE_BUGS \
    {"cache-write-before-release", "a leader calls leases back, and writes before the clients have released them", \
     "linearizability", "Gray and Cheriton 1989", .caches = true}, \
    {"cache-new-leader-writes", "a new leader writes while clients may still hold leases of its predecessor", \
     "linearizability", "Gray and Cheriton 1989", .caches = true}, \
    {"cache-lease-during-write", "a leader grants a lease on a key while a write to that key is not yet applied", \
     "linearizability", "Burrows 2006 (Chubby)", .caches = true}, \
    {"cache-overtaken-answer", "a client keeps an answer that arrives after the call-back of its lease", \
     "linearizability", "Redis manual, client-side caching", .caches = true}
/* clang-format on */

struct cache_config {
    int64_t lease_ns;  /* 0: there are no caches */
    uint64_t bugs;     /* bit set, by enum cache_bug */
    struct acts *acts; /* see protocol_config */
};

static inline bool protocol_caches(const struct protocol *p) {
    return p->reads && p->reads->caches;
}

/* bugs: by position in the protocol's list. */
static inline struct cache_config cache_config_of(const struct protocol *p, int64_t lease_ns, uint64_t bugs,
                                                  struct acts *acts) {
    for (const struct bug *b = protocol_bugs(p); b && b->name && !b->caches; b++) bugs >>= 1;
    return (struct cache_config){lease_ns, bugs, acts};
}

static inline bool cache_errs(const struct cache_config *c, enum cache_bug bug) {
    return errs(c->bugs, bug, c->acts);
}
