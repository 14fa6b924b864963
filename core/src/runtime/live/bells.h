/* Bells wake an event loop that waits for tickets: each writes 8 bytes to the loop's pipe, once. The caller holds the
 * cluster's notice_mutex. */
#pragma once

#include "machine/tree.h"

void bells_add(struct tree *bells, uint64_t ticket, int pipe, uint64_t message);
void bells_ring(struct tree *bells, uint64_t ticket); /* 0: all */
void bells_remove(struct tree *bells, int pipe);
