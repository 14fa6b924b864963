/* What the checker of a replicated log knows of restored state machines. False where it is not active. */
#pragma once

#include "check/check.h"

/* Whether that node's machine came from a snapshot, in a cluster without shards. */
bool replica_is_restored(const struct checkers *c, uint16_t node);
/* Whether machines have raised exceptions, and each of them had come from a snapshot. */
bool only_restored_raised(const struct checkers *c);
