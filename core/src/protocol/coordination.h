/* Which protocols let clients coordinate (machine/coordination.h). A protocol needs no code for that. It confirms its
 * reads as caches need it, and lists COORDINATION_BUGS among its bugs. */
#pragma once

#include <string.h>

#include "protocol/caches.h"

#define BUG_WAIT_MISSES_DELETE "wait-misses-delete"
#define BUG_EXPIRY_IGNORES_RENEWAL "lock-expiry-ignores-renewal"
#define BUG_PREFIX_DELETE_SKIPS_KEY "prefix-delete-skips-key"
#define BUG_EXPIRY_LEAVES_BOUND_KEY "expiry-leaves-bound-key"
#define BUG_TRANSACTION_SKIPS_COMPARISON "transaction-skips-comparison"

/* clang-format off */
#define COORDINATION_BUGS \
    {BUG_WAIT_MISSES_DELETE, "a deletion leaves no record, so a client that waits for its key sleeps on", \
     "no-missed-change", "hashicorp/consul#213", \
     .workload = "{\"waiters\": 2, \"mix\": {\"put\": 1, \"delete\": 1}}"}, \
    {BUG_EXPIRY_IGNORES_RENEWAL, "an expiry that is under way frees a lock although its renewal is acknowledged", \
     "lock-exclusion", "etcd#20590", .workload = "{\"ttl\": 0.1}"}, \
    {BUG_PREFIX_DELETE_SKIPS_KEY, "the deletion of a prefix leaves one of its keys", \
     "strict-serializability", "an off-by-one error in a range", .workload = "{\"transactions\": \"prefixes\"}"}, \
    {BUG_EXPIRY_LEAVES_BOUND_KEY, "a key outlives the expired lock to which it is bound", \
     "strict-serializability", "an ephemeral key that is never removed", \
     .workload = "{\"transactions\": \"prefixes\", \"ttl\": 0.1}"}, \
    {BUG_TRANSACTION_SKIPS_COMPARISON, "a transaction commits although one of its comparisons fails", \
     "strict-serializability", "a lost update", .workload = "{\"transactions\": \"prefixes\"}"}
/* clang-format on */

static inline bool protocol_coordinates(const struct protocol *p) {
    return protocol_caches(p);
}

/* Whether the bug of that name acts now. bugs, acts: as in protocol_config. */
static inline bool coordination_errs(const struct protocol *p, uint64_t bugs, struct acts *acts, const char *name) {
    const struct bug *all = protocol_bugs(p);
    for (unsigned i = 0; bugs && all && all[i].name; i++)
        if (!strcmp(all[i].name, name)) return errs(bugs, i, acts);
    return false;
}
