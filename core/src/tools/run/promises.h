/* The promises of built-in protocols that no checker of events can judge.
 *
 *   internal-invariants  after every step, a node's state is consistent (protocol.invariants)
 *   lemmas               each step has what the protocol's proof relies on (lemmas.h)
 *   same-leader          in elections with bounded delays, the nodes that name a running leader come to name the same,
 *                        and an election without faults chooses the highest id
 *   crash-suspected      with a failure detector, every running node comes to suspect a crashed node
 *   timely-trusted       and to trust a node whose heartbeats are timely
 *
 * The last three are checked when the run is healed and its clients have stopped. The test then crashes and restarts a
 * few nodes, one at a time, as the seed chooses. Each promise has a deadline that only a failing run reaches. */
#pragma once

#include "check/verdicts.h"

enum promise { PROMISE_LEADER, PROMISE_SUSPECTED, PROMISE_TRUSTED, PROMISES };

struct promises {
    uint64_t judged[PROMISES]; /* how often each was checked */
    bool broken;
    enum promise which;
    int64_t time;
    char text[PROPERTY_TEXT_MAX];
};

struct runner;

void promises_begin(struct runner *r); /* when its cluster is new */
void promises_test(struct runner *r);  /* runs the cluster on, after the drain */
void promises_tell(struct runner *r);  /* tells the cluster its verdicts */
