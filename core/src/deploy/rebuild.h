/* A new cluster from the data of an old one: where a majority is lost for good, or where what may not change in a cluster with data is to
 * change (the number of nodes, the quorum). Every node of the new cluster begins with a copy of one old node's log, so that none of them
 * can be elected without it. The new cluster has another name: what is left of the old one is neither heard nor answered. */
#pragma once

#include "deploy/deploy.h"

struct rebuild;

/* Reads the old nodes' data folders, chooses the one with the longest log, and says so, with what may be lost, in `report`.
 * f: the new cluster's file. A damaged log is repaired as at a node's start; nothing else changes there. */
struct rebuild *rebuild_read(const struct deploy_file *f, const char *const *folders, size_t count,
                             struct buffer *report, struct error *e);
/* Makes the data folders of all nodes of the new cluster, each whole or not at all. */
qrt_status rebuild_write(const struct rebuild *r, struct error *e);
void rebuild_free(struct rebuild *r); /* NULL is allowed */
