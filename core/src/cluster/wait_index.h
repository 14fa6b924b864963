/* The indexes that users pass from one wait to the next.
 *
 * After a restore or a rebuild, the new cluster uses log indexes again that the old one has given out. So a connection
 * adds the cluster's `life` (deploy/member.h) to the index of each wait. An index of another life then lies below that
 * number or far beyond the log, and the leader answers at once. The life of any other cluster is 0. */
#pragma once

#include "cluster/cluster.h"

/* The log index for a user's `since`. 0 if it is from an earlier life, or if no node has told its life yet. */
uint64_t wait_index_to_log(struct cluster *c, uint64_t since);
uint64_t wait_index_to_user(struct cluster *c, uint64_t log_index);
