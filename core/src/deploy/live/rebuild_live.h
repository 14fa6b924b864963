/* Builds a new data directory for a live cluster that has lost the data of a majority, in the whole cluster or in some
 * shards. deploy/rebuild.h does that for standalone nodes.
 *
 * In each group, all members start with a copy of the best log, so no node can be elected without it. The members and
 * the options stay the same. The new directory has another identity, so it refuses the old nodes' data. */
#pragma once

#include "base/memory.h"
#include "base/status.h"

struct rebuild_live;

/* Reads the nodes' stores in `data`, chooses the logs, and says so, with what may be lost, in `report`. A damaged log is
 * repaired as at a node's start; nothing else changes there. to: the new directory, which must be missing or empty. */
struct rebuild_live *rebuild_live_read(const char *data, const char *to, struct buffer *report, struct error *e);
/* Makes the new directory, whole or not at all. */
qrt_status rebuild_live_write(struct rebuild_live *r, struct error *e);
void rebuild_live_free(struct rebuild_live *r); /* NULL is allowed */
