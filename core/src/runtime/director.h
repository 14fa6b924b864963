/* Applies a plan to nodes, in every runtime: decides which nodes a directive hits, and in which order. The runtime
 * shows its nodes and carries the actions out. The fault engine itself handles directives for links, clocks and
 * disks. */
#pragma once

#include "client/job.h"
#include "client/workload.h"
#include "runtime/targets.h"

struct director_means {
    /* It calls faults_hit before it acts. */
    void (*hit)(void *context, const struct fault_action *a, uint16_t node);
    /* Asks the leader for a change of the cluster (enum change). */
    void (*change)(void *context, const struct directive *d, uint16_t leader, const struct wish *w);
    /* Loses or delays one message, or takes one step of a given order. NULL in real time, where a message arrives
     * before it can be named. */
    void (*move)(void *context, const struct directive *d);
    /* Starts a client that has its own job. */
    void (*client)(void *context, const struct directive *d, const struct client_job *job);
};

struct places { /* numbers of nodes: at the start, now, and with all spares */
    uint16_t founders, there, all;
    bool sharded; /* no leader is asked: the shards find the new node by themselves */
};

/* Asks the leader to add a node: first those that were started but never added, then the next spare. Returns the
 * node that must be started now, or 0; a refusal also sets the error. */
uint16_t director_add(const struct places *p, qrt_status (*ask)(void *context, const struct wish *w, struct error *e),
                      void *context, struct error *e);

/* For an action that the engine has not applied itself. Returns why it found no node to act on; else the means note
 * its effect. */
enum fault_miss director_act(const struct fault_action *a, const struct target_view *view,
                             const struct director_means *means, void *context);
/* The trace event of an action. A cut or reconnected link is between node and peer (0: all links of the node);
 * `value` names a message. */
qrt_event director_event(const struct fault_action *a, int64_t time);
struct wish director_wish(const struct directive *d); /* of a directive of SCOPE_MEMBERSHIP */
