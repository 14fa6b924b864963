/* What a plan does to nodes, in every runtime: whom a directive hits, and in which order. The runtime shows its nodes and
 * carries out; directives of links, clocks and disks are the fault engine's affair. */
#pragma once

#include "client/job.h"
#include "client/workload.h"
#include "fault/faults.h"
#include "runtime/condition.h"

struct director_means {
    /* Each tells the engine as well: faults_hit, before it is done, and faults_partition. */
    void (*hit)(void *context, const struct fault_action *a, uint16_t node);
    void (*partition)(void *context, const struct fault_action *a, uint16_t named);
    /* The leader is to change the cluster itself (enum change). */
    void (*change)(void *context, uint16_t leader, const struct wish *w);
    /* One message is lost or late, or a step of an order is taken; NULL where time is real: nobody can name it before it arrives. */
    void (*move)(void *context, const struct directive *d);
    void (*client)(void *context, const struct client_job *job); /* a client with work of its own begins */
};

struct places { /* for nodes: those that it began with, those that there are by now, and the spares behind them */
    uint16_t founders, there, all;
    bool sharded; /* no leader is asked: the shards find the new node by themselves */
};

/* Asks the leader to add the first that it takes, of those that were started for nothing and the next spare. Who is to be started now;
 * 0: nobody, and an error says why if it was refused. */
uint16_t director_add(const struct places *p, qrt_status (*ask)(void *context, const struct wish *w, struct error *e),
                      void *context, struct error *e);

/* For an action that the engine has not applied itself. */
void director_act(const struct fault_action *a, const struct cluster_seen *seen, const struct director_means *means,
                  void *context);
/* The trace's event of it. A cut or reconnected link is between node and peer (0: all of the node), a message is the value. */
qrt_event director_event(const struct fault_action *a, int64_t time);
/* Whom it hits, of the nodes as they are seen; returns how many. who has room for all of them. */
uint16_t director_targets(const struct directive *d, uint64_t random, const struct cluster_seen *seen, uint16_t *who);
