/* Builds a new cluster from the data of an old one. This is needed when a majority is lost permanently, or to change a
 * fixed option (the number of nodes, the quorum). Every new node starts with a copy of one old node's log, so that no
 * node can be elected without it. The new cluster has a different name, so it ignores any remaining nodes of the old
 * one.
 *
 * A folder from before the rebuild is refused if a node starts on it with the new cluster file. */
#pragma once

#include "deploy/deploy.h"

struct rebuild;

/* Reads the old nodes' data folders, chooses the longest log that no peer has refused, and says so, with what may be lost, in
 * `report`. f: the new cluster's file. A damaged log is repaired as at a node's start; nothing else changes there. */
struct rebuild *rebuild_read(const struct deploy_file *f, const char *const *folders, size_t count,
                             struct buffer *report, struct error *e);
/* Makes the data folders of all nodes of the new cluster, each whole or not at all. */
qrt_status rebuild_write(const struct rebuild *r, struct error *e);
void rebuild_free(struct rebuild *r); /* NULL is allowed */
