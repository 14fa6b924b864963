/* The share of time in which members were up and could serve, counted from events. Every run measures it, whichever
 * checkers are active.
 *
 * A chain counts as available while its head and all its other servers are up. */
#pragma once

#include "check/check.h"

struct uptime {
    const struct check_config *config; /* members, and their quorum */
    uint64_t kinds;                    /* of the events that it needs */
    int64_t begin;                     /* time of the first event; -1: no event yet */
    int64_t now, quorum_ns, led_ns;
    int64_t up_ns;              /* of all members together */
    int64_t down_ns, unseen_ns; /* sums of the times from failure to repair, and to detection */
    uint64_t failures, repairs, noticed;
    uint16_t up, nodes; /* nodes: the highest id so far */
    bool quorum, led;   /* in every group */
    struct uptime_node {
        int64_t fell;        /* when it failed; -1: it is up, or never started */
        uint64_t leads, led; /* bit i % 64: leads group i; led: the same when it failed */
        bool member, started, paused, noticed;
        bool linked, missed; /* it is in the chain; it has failed there, and is neither removed nor back */
    } *node;                 /* [1..nodes] */
};

void uptime_init(struct uptime *u, const struct check_config *config);
void uptime_free(struct uptime *u);
void uptime_clone(struct uptime *to, const struct uptime *from);
void uptime_event(struct uptime *u, const qrt_event *e);
void uptime_measure(const struct uptime *u, int64_t now, struct uptime_measure *m);
