/* See timeout_advice.c. */
#pragma once

#include "cluster/cluster.h"

/* The protocol's option that limits how long a node waits for a peer, and its value. NULL: it has no such option. */
const char *timeout_between_nodes(const struct cluster *c, int64_t *ns);

/* Writes advice if the election timeout, peer_timeout or a retry timer is too short. False: it fits, the protocol has
 * no such timeout, or the trace has too few messages. */
bool timeout_advice_note(const struct cluster *c, const struct trace *t, char *text, size_t size);
