/* What shards owe while faults last. A shard with a connected majority of its voters has a leader that has committed an
 * entry of its own, and that a majority hears. With replace_after, it also completes its replacements: it comes to have
 * `replicas` voters, no learner, and no voter that a majority cannot hear. */
#include "fault/faults.h"
#include "tools/run/liveness/parts.h"

static uint64_t voters_seen(const struct runner *r, uint16_t group, const struct protocol_status *s) {
    uint16_t members[SHARD_REPLICAS_MAX];
    uint64_t first = 0;
    for (uint16_t i = shards_members(&r->cluster->config.shards, group, members); i-- > 0;)
        first |= lasting_bit(members[i]);
    return s->voters ? s->voting : first;
}

/* A longer replace_after would not pass within the test. */
static bool owes_replacements(const struct runner *r) {
    int64_t after = r->cluster->config.options.replace_after;
    return after && after <= runner_patience(r);
}

void shards_look_before(struct runner *r) {
    struct cluster_seen seen;
    for (uint16_t g = 1; g <= r->cluster->config.shards.count; g++) {
        r->cluster->class->look(r->cluster->runtime, g, &seen);
        uint16_t leader = seen_leader(&seen);
        r->lasting->shard_voters[g] = leader ? voters_seen(r, g, &seen.node[leader].status) : 0;
    }
}

bool shards_hold_quorums(struct runner *r, uint64_t nodes) {
    const struct shards *s = &r->cluster->config.shards;
    for (uint16_t g = 1; g <= s->count; g++)
        if (!is_majority(nodes, r->lasting->shard_voters[g])) return false;
    return !owes_replacements(r) || size_of_set(nodes) >= s->replicas;
}

/* The running nodes among `others` that the node's messages reach. */
static uint64_t hearers(struct runner *r, uint16_t node, uint64_t others) {
    uint64_t nodes = 0;
    for (uint16_t i = 1; i <= r->result.nodes && !runner_is_down(r, node); i++)
        if (others & lasting_bit(i) && (i == node || !r->cluster->class->link(r->cluster->runtime, node, i).cut))
            nodes |= lasting_bit(i);
    return nodes & connected_running(r);
}

/* What the shard still lacks; NULL: nothing. */
static const char *lack_of(struct runner *r, uint16_t group, const struct cluster_seen *seen) {
    const struct runtime_config *c = &r->cluster->config;
    uint16_t leader = seen_leader(seen);
    const struct protocol_status *led = &seen->node[leader].status;
    uint64_t voters = leader ? voters_seen(r, group, led) : 0, running = voters & connected_running(r);
    if (!leader || !is_majority(hearers(r, leader, voters), voters)) return "had no leader";
    if (!owes_replacements(r)) return led->changing ? "committed nothing" : NULL;
    if (led->changing || led->learning || size_of_set(voters) != c->shards.replicas) return "completed no replacement";
    for (uint16_t i = 1; i <= r->result.nodes; i++)
        if (voters & lasting_bit(i) && is_majority(running & ~hearers(r, i, voters), voters))
            return "did not replace a lost replica";
    return NULL;
}

/* Its voters may have changed, and each node may know other ones. */
static bool is_connected(struct runner *r, uint16_t group, const struct cluster_seen *seen) {
    uint64_t ready = 0;
    uint16_t leader = seen_leader(seen);
    for (uint16_t i = 1; i <= seen->nodes; i++) {
        const struct node_seen *n = &seen->node[i];
        if (n->up && !n->paused && !n->elsewhere && n->status.role != QRT_ROLE_RECOVERING) ready |= lasting_bit(i);
    }
    ready &= r->lasting->connected;
    for (uint16_t i = 1; i <= seen->nodes; i++)
        if ((i == leader || ready & lasting_bit(i)) &&
            !is_majority(ready, voters_seen(r, group, &seen->node[i].status)))
            return false;
    return ready;
}

void shards_say_debt(struct runner *r, struct buffer *out) {
    struct cluster_seen seen;
    for (uint16_t g = 1; g <= r->cluster->config.shards.count; g++) {
        if (r->lasting->shard_done[g]) continue;
        r->cluster->class->look(r->cluster->runtime, g, &seen);
        const char *lack = lack_of(r, g, &seen);
        r->lasting->shard_done[g] = !lack || !is_connected(r, g, &seen);
        if (!r->lasting->shard_done[g] && !out->size) buffer_printf(out, "shard %u %s", g, lack);
    }
}
