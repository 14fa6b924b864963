/* See reach.h. */
#include "cluster/advice/reach.h"

#include "cluster/advice/timeout_advice.h"
#include "fault/faults.h"

#define MANY_LOST 0.2 /* protocols resend, and get by with a smaller share of lost messages */

/* One direction of a link: its faults, and the simulated network. */
static struct link_state one_way(struct cluster *c, uint16_t from, uint16_t to) {
    const struct cluster_options *o = &c->config.options;
    const struct network *n = c->config.network;
    struct link_state s = c->class->link(c->runtime, from, to);
    if (o->runtime != RUNTIME_SIM || s.cut) return s;
    struct distribution own = cluster_link_delay(o);
    struct way way = {from, to};
    s.delay_ns =
        time_add(s.delay_ns, n ? network_delay(n, way, &own, MEDIAN_BITS) : distribution_draw(&own, MEDIAN_BITS));
    if (!n || !n->burst_count) return s;
    enum { PROBES = 16 };
    int lost = 0;
    for (uint64_t i = 0; i < PROBES; i++)
        lost += network_loses(n, (uint64_t)o->seed, way, cluster_now(c), random_mix(i));
    s.loss = 1 - (1 - s.loss) * (1 - (double)lost / PROBES);
    return s;
}

/* Both directions: the larger loss, and the sum of the delays. */
static struct link_state round_trip(struct cluster *c, uint16_t a, uint16_t b) {
    if (a == b) return (struct link_state){0};
    struct link_state out = one_way(c, a, b), back = one_way(c, b, a);
    return (struct link_state){out.cut || back.cut, out.loss > back.loss ? out.loss : back.loss,
                               time_add(out.delay_ns, back.delay_ns)};
}

/* The gravest obstacle on a link. The enum has graver ones first. */
static enum obstacle obstacle_on(struct link_state s, int64_t timeout) {
    if (s.cut) return OBSTACLE_PARTITION;
    if (s.loss >= 1) return OBSTACLE_ALL_LOST;
    if (s.loss >= MANY_LOST) return OBSTACLE_MANY_LOST;
    return s.delay_ns > timeout ? OBSTACLE_DELAY : OBSTACLE_NONE;
}

/* The most peers that one centre reaches over links without that obstacle or a graver one; it stops at `enough`.
 * *example: a link with that obstacle, if it met one. */
static uint16_t most_without(struct cluster *c, const struct reach *r, enum obstacle worst, int64_t timeout,
                             uint16_t enough, struct link_state *example) {
    uint16_t most = 0;
    for (uint16_t i = 0; i < r->centre_count && most < enough; i++) {
        uint16_t reached = 0;
        for (uint16_t k = 0; k < r->peer_count; k++) {
            struct link_state s = round_trip(c, r->centres[i], r->peers[k]);
            enum obstacle found = obstacle_on(s, timeout);
            if (!found || found > worst) reached++;
            if (found == worst) *example = s;
        }
        if (reached > most) most = reached;
    }
    return most;
}

uint16_t reach_most(struct cluster *c, const struct reach *r) {
    return most_without(c, r, OBSTACLE_ALL_LOST, INT64_MAX, r->peer_count, &(struct link_state){0});
}

bool reach_gap(struct cluster *c, const uint16_t *nodes, uint16_t count, uint16_t *from, uint16_t *to) {
    struct runtime_counts counts;
    c->class->counts(c->runtime, &counts);
    for (size_t i = 0; counts.faults && i < (size_t)count * count; i++) {
        *from = nodes[i / count];
        *to = nodes[i % count];
        struct link_state s = c->class->link(c->runtime, *from, *to);
        if (*from != *to && (s.cut || s.loss >= 1)) return true;
    }
    return false;
}

enum obstacle reach_obstacle(struct cluster *c, const struct reach *r, char *out, size_t size) {
    bool client = r->centre_count && r->centres[0] > QRT_CLIENT;
    int64_t timeout = c->config.options.timeout;
    const char *option = client ? NULL : timeout_between_nodes(c, &timeout);
    struct link_state s = {0};
    enum obstacle found = OBSTACLE_PARTITION;
    while (found <= OBSTACLE_DELAY && most_without(c, r, found, timeout, r->needed, &s) >= r->needed) found++;
    if (found > OBSTACLE_DELAY) return OBSTACLE_NONE;
    if (found == OBSTACLE_PARTITION) text_format(out, size, "the network is partitioned");
    if (found == OBSTACLE_ALL_LOST) text_format(out, size, "links lose or corrupt every message");
    if (found == OBSTACLE_MANY_LOST)
        text_format(out, size, "links lose or corrupt %s of the messages", text_percent(s.loss, 3).text);
    if (found == OBSTACLE_DELAY)
        text_format(out, size, "a round trip takes %.6g ms, which is longer than %s (%.6g ms)",
                    (double)(s.delay_ns / 100000) / 10, option ? option : "timeout", (double)timeout / 1e6);
    return found;
}
