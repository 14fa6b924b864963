/* Mistakes that can be switched on in a cluster with shards. They affect how slots move and how transactions end, so
 * they are the same for every protocol. Their bits (protocol_config.bugs) come after every protocol's own bits. */
#pragma once

#include "protocol/acts.h"
#include "protocol/protocol.h"

enum shard_bug {
    SHARD_BUGS_FROM = 48,
    SHARD_KEEPS_SERVING = SHARD_BUGS_FROM,
    SHARD_FORGETS_SESSIONS,
    SHARD_FORGETS_LOCKS,
    SHARD_READS_UNLOCKED,
    SHARD_COORDINATOR_ALONE,
};

extern const struct bug shard_bugs[]; /* in that order; ends with a NULL name */

const struct bug *shard_bug_find(const char *name); /* NULL: no bug of shards has that name */

/* Whether the groups of a sharded cluster can run this protocol. */
static inline bool protocol_shards(const struct protocol *p) {
    return protocol_votes(p) && p->log && p->log->saves && !p->log->judged_as;
}
