/* A node does nothing else while the user's state machine runs. If that takes longer than the election timeout, the
 * node logs a warning. Followers warn too, so the operator can learn of it before a leader is deposed. */
#pragma once

#include "deploy/live/node.h"

void busy_look(struct live_node *n); /* called by the node's thread whenever it wakes */
