/* Who led when, for every figure and plot.
 *
 * A node counts as a leader while it has that role and runs, no running leader of its group has a newer term, and it
 * reaches its quorum, if the protocol has one. It reaches a running node unless a fault drops all their messages in
 * either direction. A cluster's own `leader`, and the roles of plans, go by what the nodes believe instead. */
#pragma once

#include "base/array.h"
#include "report/plot/plot.h"

struct cluster;

struct lead {
    int64_t start, end; /* end ONGOING: it still counts */
    uint64_t term;
    uint16_t node, group;
    bool resumes; /* the node has counted before, and was not elected since */
    bool failed;  /* it ended because the node stopped or lost its quorum */
};

struct leads { /* in the order of their starts */
    ARRAY(struct lead);
};

/* events: the landmarks of the cluster's run (record/trace/trace.h). The caller frees the array. */
struct leads leads_of(const struct cluster *c, const qrt_event *events, size_t count);
struct intervals leads_shown(const struct cluster *c, const struct trace *t); /* for a plot; likewise */

struct leadership {   /* ns */
    int64_t first;    /* when every group first had a leader; -1: never */
    int64_t without;  /* in which some group had none */
    int64_t failover; /* the longest wait for the successor of a leader that failed; -1: no wait; ONGOING: it lasts */
};
struct leadership leadership_of(const struct cluster *c, const struct leads *leads, int64_t now);

/* Whether the protocol serves only when it has a leader. */
bool leader_is_expected(const struct cluster *c);
