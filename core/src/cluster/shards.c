/* Sharded clusters: the options that they need or rule out, and the state of their shards. */
#include <string.h>

#include "cluster/cluster.h"
#include "cluster/reports/values.h"
#include "node/shard/owners.h"
#include "protocol/shard_bugs.h"

static qrt_status check_options(const struct cluster *c, struct error *e) {
    const struct cluster_options *o = &c->config.options;
    if (o->replicas > o->nodes)
        return error_set(e, QRT_ERANGE, "replicas=%lld needs as many nodes, and nodes= is %lld", (long long)o->replicas,
                         (long long)o->nodes);
    if (o->shards * o->replicas < o->nodes)
        return error_set(
            e, QRT_ERANGE,
            "%lld shard(s) with %lld replicas need %lld node(s) at most, so some of %lld would hold no data: "
            "use more shards or replicas, or fewer nodes",
            (long long)o->shards, (long long)o->replicas, (long long)(o->shards * o->replicas), (long long)o->nodes);
    return QRT_OK;
}

static qrt_status check_replacing(const struct cluster *c, struct error *e) {
    const struct cluster_options *o = &c->config.options;
    if (o->replicas < 3)
        return error_set(
            e, QRT_EINVAL,
            "replace_after= needs at least 3 replicas: a shard with %lld has no majority while one is away",
            (long long)o->replicas);
    if (o->nodes + o->spares == o->replicas)
        return error_set(e, QRT_EINVAL,
                         "no node could take over, since every shard is on all %lld nodes: use more nodes, or spares=",
                         (long long)o->nodes);
    if (o->nodes > SHARD_NODES_MAX)
        return error_set(e, QRT_ERANGE, "with replace_after= there are at most %d nodes, not %lld", SHARD_NODES_MAX,
                         (long long)o->nodes);
    return QRT_OK;
}

static qrt_status spread_over_regions(struct cluster *c, struct error *e) {
    struct shards *s = &c->config.shards;
    uint16_t groups[SHARDS_MAX];
    s->homes = c->config.network->homes = shards_spread(s, c->config.network->region_of);
    for (uint16_t node = 1; node <= s->nodes; node++)
        if (!shards_of_node(s, node, groups))
            return error_set(e, QRT_ERANGE,
                             "with spread=regions, n%u would hold no data, because its region has more nodes than "
                             "replicas: use more shards, or regions of equal size",
                             node);
    return QRT_OK;
}

qrt_status cluster_spread(struct cluster *c, struct error *e) {
    const struct cluster_options *o = &c->config.options;
    if (!o->shards && shard_bug_find(o->bug))
        return error_set(e, QRT_EUNSUPPORTED, "the bug %s is one of clusters with shards: add shards=3", o->bug);
    if (o->spread && c->config.protocol->store)
        c->config.protocol->store->spread(c->protocol_options, (uint16_t)o->nodes, c->config.network->region_of);
    if (!o->shards) return QRT_OK;
    if (check_options(c, e) || (o->replace_after && check_replacing(c, e))) return e->status;
    c->config.shards = (struct shards){(uint16_t)o->shards,
                                       (uint16_t)o->replicas,
                                       (uint16_t)o->nodes,
                                       o->replace_after != 0,
                                       owners_of((uint8_t)o->placement, (uint16_t)o->shards),
                                       NULL};
    return o->spread ? spread_over_regions(c, e) : QRT_OK;
}

uint16_t cluster_foremost(const struct cluster_seen *seen) {
    uint16_t leader = seen_leader(seen), best = leader;
    for (uint16_t i = 1; i <= seen->nodes && !leader; i++) {
        const struct node_seen *n = &seen->node[i];
        if (n->up && !n->paused && !n->elsewhere && (!best || n->status.applied > seen->node[best].status.applied))
            best = i;
    }
    return best;
}

/* A move to the source of a move under way is allowed: it cancels that move. */
qrt_status cluster_moves(struct cluster *c, const struct directive *d, struct error *e) {
    uint16_t shard = (uint16_t)d->shard, slot = (uint16_t)d->slot;
    struct shard_slot table[KEY_SLOTS];
    struct cluster_seen seen;
    if (d->verb != FAULT_MOVE || d->at || d->shard > c->config.shards.count || slot >= KEY_SLOTS) return QRT_OK;
    c->class->look(c->runtime, shard, &seen);
    if (!cluster_slots(c, shard, seen_leader(&seen), table)) return QRT_OK;
    if (table[slot].state != SLOT_HERE || table[slot].group != shard) return QRT_OK;
    return error_set(e, QRT_EINVAL,
                     "shard %u has slot %u already: name another shard, or wait until an earlier move has ended", shard,
                     slot);
}

/* What the leader says of a shard's members; without a leader, the node that has come furthest. NULL: they have not
 * changed, or no node says so. */
static const struct protocol_status *changed_members(const struct cluster_seen *seen) {
    uint16_t leader = seen_leader(seen), best = leader;
    for (uint16_t i = 1; i <= seen->nodes && !leader; i++)
        if (seen->node[i].status.voters && (!best || seen->node[i].status.last > seen->node[best].status.last))
            best = i;
    return best && seen->node[best].status.voters ? &seen->node[best].status : NULL;
}

uint16_t cluster_voters(const struct cluster *c, uint16_t group, const struct cluster_seen *seen, uint16_t *nodes) {
    const struct protocol_status *s = changed_members(seen);
    if (!seen_leader(seen) && seen->announced.version > (s ? s->last : 0))
        return shards_list(seen->announced.nodes, nodes);
    if (s) return shards_list(s->voting, nodes);
    if (group) return shards_members(&c->config.shards, group, nodes);
    for (uint16_t i = 0; i < c->config.founders; i++) nodes[i] = i + 1;
    return c->config.founders;
}

static json_t *nodes_value(const uint16_t *nodes, uint16_t count) {
    json_t *list = json_array();
    for (uint16_t i = 0; i < count; i++) json_array_append_new(list, json_integer(nodes[i]));
    return list;
}

void cluster_shard_roles(struct cluster *c, struct shard_roles of[FAULT_NODES_MAX + 1]) {
    struct cluster_seen seen;
    memset(of, 0, (FAULT_NODES_MAX + 1) * sizeof *of);
    for (uint16_t g = 1; g <= c->config.shards.count; g++) {
        c->class->look(c->runtime, g, &seen);
        for (uint16_t i = 1; i <= seen.nodes; i++) {
            const struct node_seen *n = &seen.node[i];
            if (!n->up || n->elsewhere) continue;
            of[i].leads |= n->status.role == QRT_ROLE_LEADER;
            of[i].recovers |= n->status.role == QRT_ROLE_RECOVERING;
            of[i].lacks_leader |= !n->status.leader;
        }
    }
}

json_t *cluster_shards(struct cluster *c) {
    json_t *list = json_array();
    struct cluster_seen seen;
    for (uint16_t g = 1; g <= c->config.shards.count; g++) {
        uint16_t nodes[SHARD_NODES_MAX];
        c->class->look(c->runtime, g, &seen);
        const struct protocol_status *changed = changed_members(&seen);
        json_t *on = nodes_value(nodes, cluster_voters(c, g, &seen, nodes));
        uint16_t leader = seen_leader(&seen);
        const struct protocol_status *s = &seen.node[leader].status;
        json_t *one = json_pack("{s:i, s:o, s:i}", "shard", g, "nodes", on, "leader", leader);
        json_object_set_new(one, "learners", nodes_value(nodes, shards_list(changed ? changed->learning : 0, nodes)));
        json_object_set_new(one, "term", leader ? json_integer((json_int_t)s->term) : json_null());
        json_object_set_new(one, "commit", leader ? json_integer((json_int_t)s->commit) : json_null());
        json_object_set_new(one, "slots", leader ? json_integer(seen.node[leader].slots) : json_null());
        json_array_append_new(list, one);
    }
    return list;
}
