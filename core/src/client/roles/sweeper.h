/* A client of the cluster's own that ends transactions whose clients are gone, also where nobody wants their keys.
 *
 * It asks one group after another for a transaction that was open there at its last visit. The group answers as if
 * a client met its lock, so shard/txn_client.h gives that transaction some time, and then ends it as its coordinator decides. */
#pragma once

#include "client/workload.h"

#define SWEEPER_ROUND 10 /* times retry_ns: the mean time between two visits to a group */

/* What such a client is given to do. retry_ns: after so long other clients resend. */
void sweeper_workload(struct workload *w, uint16_t groups, int64_t retry_ns);
/* seen: of each group, how far its log was applied at the last visit. Returns the kind of the request: enum client_operation. */
uint8_t sweeper_next(const struct tree *seen, uint16_t group, struct buffer *request);
void sweeper_see(struct tree *seen, uint16_t group, uint64_t index);
