/* The inbox of a single actor, number 0, with authentication and guard as in a live cluster. No other actor runs: the
 * test takes the messages that arrive, and the actor's peers are unreachable. */
#pragma once

#include "runtime/live/live.h"

#define INBOX_NODES 3

struct inbox {
    struct live live;
    struct {
        int64_t pending;
    } options;
    struct protocol protocol;
    struct actor actor;
    char secrets[FAULT_NODES_MAX + 1][KEY_TEXT]; /* of the nodes, with CURVE */
};

extern const struct option_table inbox_options; /* one: max_pending_bytes */

void inbox_begin(struct inbox *f, int32_t transport, bool curve);
void inbox_end(struct inbox *f);
