/* Automatic repair, in every runtime: which node is repaired, when, and how.
 *
 *   a majority suspects a node --> the leader proposes an entry --> committed, and still suspected --> repaired
 *
 * So only a majority repairs: the smaller side of a partition decides nothing, and nothing is done without a leader.
 * One entry is under way at a time. Each repair adds a penalty to its node, which decays exponentially. Above a
 * limit, the node is left alone until its penalty is low again, as in route flap damping (RFC 2439).
 *
 * If restarts do not help and the policy allows it, the node is replaced: a spare is added and promoted once it has
 * caught up, and only then is the old member removed. Each step is an ordinary membership change, so the protocol
 * keeps it safe. A leader that is slow or loses messages causes no election; if the policy allows it, that leader
 * transfers leadership.
 *
 * With the policy `ask`, the user is asked first, about one node at a time. The repairer does not block while it
 * waits for the answer.
 *
 * The repairer of a sharded cluster follows the rules of runtime/replace_replicas.h instead.
 *
 * The trace's repair event names the leader and the entry. Its `link` has a bit for each node that did not hear the
 * repaired node, from bit 0 for node 1. */
#pragma once

#include "detect/diagnose.h"
#include "runtime/runtime.h"

struct repair_port {
    /* The nodes that this node's failure detectors suspect: bit i - 1 of the words is node i. */
    void (*suspects)(void *context, uint16_t node, uint64_t who[2]);
    /* Proposes an entry that no machine sees; false: it cannot be proposed now. */
    bool (*propose)(void *context, uint16_t leader, struct bytes why, uint64_t *ticket);
    bool (*ticket)(void *context, uint64_t ticket, struct ticket *out); /* false: no such ticket */
    void (*forget)(void *context, uint64_t ticket);
    void (*tell)(void *context, const qrt_event *e); /* traces an event at the runtime's time */
    void (*act)(void *context, const struct directive *d);
    void (*report)(void *context, uint16_t node, struct node_report *out); /* the node must be up */
    void (*leave)(void *context, uint16_t node); /* the node was replaced, and clients need not ask it */
    /* For sharded clusters: the nodes' view of one group, and a change of its members, which the leader may refuse. */
    void (*look)(void *context, uint16_t group, struct cluster_seen *out);
    void (*change)(void *context, uint16_t leader, uint16_t group, const struct wish *w);
};

struct complaint { /* a question to the user about a node */
    uint16_t node; /* 0: no question */
    uint8_t what;  /* enum trouble */
    bool runs;     /* false: the node has crashed */
    bool tried;    /* a restart did not help */
    char text[DIAGNOSE_TEXT];
};

struct repairer; /* plain data, so it can be copied */

struct repairer *repair_new(const struct runtime_config *c); /* NULL: the cluster has no automatic repair */
struct repairer *repair_clone(const struct repairer *m);
uint64_t repair_fingerprint(const struct repairer *m, int64_t now);
/* Whether a new question was raised since the last call. */
bool repair_asks(struct repairer *m);
/* The current question; its node is 0 if nothing is asked. */
void repair_question(const struct repairer *m, struct complaint *out);
/* act: qrt_repair; 0: leave the node alone for now. An impossible repair is refused, with the reason. */
qrt_status repair_answer(struct repairer *m, uint16_t node, uint8_t act, int64_t now, struct error *e);
/* Takes the steps that are due, given the state of the nodes. Returns when to call it again. */
int64_t repair_look(struct repairer *m, int64_t now, const struct cluster_seen *seen, const struct repair_port *means,
                    void *context);
