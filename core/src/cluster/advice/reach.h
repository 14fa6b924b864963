/* Whether enough nodes reach each other, and if not, why: a partition, lost messages, or delays. It uses what the
 * cluster knows of its own faults and network. A client of nodes by hand knows neither. */
#pragma once

#include "cluster/cluster.h"

struct reach {
    const uint16_t *centres; /* one of these nodes, or clients, */
    uint16_t centre_count;
    const uint16_t *peers; /* must exchange messages with `needed` of these nodes; it counts itself if it is one */
    uint16_t peer_count, needed;
};

enum obstacle { OBSTACLE_NONE, OBSTACLE_PARTITION, OBSTACLE_ALL_LOST, OBSTACLE_MANY_LOST, OBSTACLE_DELAY };

/* The most peers that one centre reaches at all, in both directions. */
uint16_t reach_most(struct cluster *c, const struct reach *r);
/* Finds a link between these nodes over which a fault lets nothing pass. False: there is no such link. */
bool reach_gap(struct cluster *c, const uint16_t *nodes, uint16_t count, uint16_t *from, uint16_t *to);
/* What keeps every centre from its peers. `out` says it in a clause: "90 % of the messages are lost". */
enum obstacle reach_obstacle(struct cluster *c, const struct reach *r, char *out, size_t size);
