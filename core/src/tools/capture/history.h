/* The clients' history as the nodes saw it: an operation begins when its request arrives, and ends when its answer
 * leaves. A replay builds it from the nodes' captures, so it needs nothing from the clients, which may be processes on
 * other hosts.
 *
 * Why this is sound. Operations begin and end in the order in which the replay takes the nodes' steps: each node's own
 * order, and every receive after its send (steps.c). So a run of the same nodes exists, with the same inputs in the
 * same order at each node, that had exactly this order in real time, whatever the hosts' clocks said. A protocol whose
 * safety does not depend on clocks must be linearizable in that run. If this history is not, the protocol is broken.
 * The history cannot show an order that only the clients saw, from one node's answer to a request at another node.
 *
 * Invariants
 *  1. An operation begins no later than its first copy arrived, and ends no earlier than its first answer left. It
 *     stays open if it was not answered, or if its answer may not have left (a kill cut the step short).
 *  2. A write is one operation wherever its copies arrive, because its session and sequence identify it. A read is one
 *     operation per node. A command proposed without a session is one operation per copy. */
#pragma once

#include "base/array.h"
#include "base/lookup.h"
#include "client/client.h"
#include "record/history/history.h"

struct replay_request; /* the record of a request or a write */

struct replay_history {
    struct history history;
    ARRAY(struct replay_request) requests;
    struct lookup places; /* an index of `requests` */
    const char *spoilt;   /* why the history is unusable; NULL: it is usable */
};

/* Records a request or reply at that node, in its incarnation `life`. A reply matches only requests of the same
 * incarnation. `time` is only for display. */
void replay_history_request(struct replay_history *h, uint16_t node, uint32_t life, const struct message *m,
                            int64_t time);
void replay_history_reply(struct replay_history *h, uint16_t node, uint32_t life, const struct message *m,
                          int64_t time);
void replay_history_free(struct replay_history *h);
