/* The client's side of a backup (deploy/backup.h). A linearizable read gives the index that the backup must reach, and
 * the leader. That node's checkpoint is fetched in parts into FILE.part, which is then checked and renamed to FILE. If
 * the node goes down meanwhile, the backup starts again. */
#pragma once

#include "cluster/cluster.h"

struct taking;                       /* a backup in progress */
void taking_free(struct taking **t); /* *t may be NULL; deletes FILE.part */
