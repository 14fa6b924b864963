/* When proposals began and how they ended, for plots. A history has only the operations of clients. */
#pragma once

#include "cluster/cluster.h"

#define TIMED_LIVE_MAX 10000 /* a live cluster may run for ever, so it keeps only its first proposals */

/* Call it once, when a proposal's result is returned: its ticket is forgotten later. */
void proposal_times_add(struct cluster *c, const struct proposal *p, const struct ticket *t, struct bytes answer);
bool proposal_times_full(const struct cluster *c);
/* The cluster's proposals, followed by what its clients did. It borrows from all three. */
struct history history_with_proposals(struct cluster *c, const struct history *clients, struct buffer *room);
