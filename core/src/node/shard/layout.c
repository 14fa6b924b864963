#include "node/shard/layout.h"

#include <string.h>

#include "protocol/protocol.h"

/* The first node of a group, from 0. */
static unsigned begin_of(const struct shards *s, uint16_t group) {
    return (group - 1u) * s->nodes / s->count;
}

static const uint8_t *homes_of(const struct shards *s, uint16_t group) {
    return s->homes + (group - 1u) * s->replicas;
}

uint16_t shards_leader(const struct shards *s, uint16_t group) {
    if (s->homes) return *homes_of(s, group);
    return (uint16_t)(begin_of(s, group) + 1);
}

uint16_t shards_list(uint64_t set, uint16_t nodes[SHARD_NODES_MAX]) {
    uint16_t count = 0;
    for (; set; set &= set - 1) nodes[count++] = (uint16_t)(__builtin_ctzll(set) + 1);
    return count;
}

bool shards_has(const struct shards *s, uint16_t group, uint16_t node) {
    if (s->homes) return node <= s->nodes && memchr(homes_of(s, group), node, s->replicas);
    return node <= s->nodes && (node - 1u + s->nodes - begin_of(s, group)) % s->nodes < s->replicas;
}

uint16_t shards_members(const struct shards *s, uint16_t group, uint16_t members[SHARD_REPLICAS_MAX]) {
    uint16_t count = 0;
    for (uint16_t node = 1; node <= s->nodes; node++)
        if (shards_has(s, group, node)) members[count++] = node;
    return count;
}

/* The next member of a group that has `count` members. held: replicas by node. */
static uint8_t next_home(const struct shards *s, const uint8_t *regions, const uint8_t *held, const uint8_t *homes,
                         uint16_t count) {
    unsigned best = 0, least = UINT32_MAX;
    for (unsigned node = 1; node <= s->nodes; node++) {
        unsigned burden = held[node];
        for (uint16_t i = 0; i < count; i++) burden += regions[homes[i]] == regions[node] ? SHARD_CROWDED : 0;
        if (burden >= least || memchr(homes, (int)node, count)) continue;
        best = node;
        least = burden;
    }
    return (uint8_t)best;
}

uint8_t *shards_spread(const struct shards *s, const uint8_t *regions) {
    uint8_t *table = mem_zero(s->count, s->replicas), held[UINT8_MAX + 1] = {0}, led[UINT8_MAX + 1] = {0};
    for (uint8_t *homes = table; homes < table + s->count * s->replicas; homes += s->replicas) {
        for (uint16_t i = 0; i < s->replicas; i++) {
            uint8_t node = next_home(s, regions, held, homes, i);
            bool leads = i && led[node] < led[*homes];
            held[node]++;
            homes[i] = leads ? *homes : node;
            if (leads) *homes = node;
        }
        led[*homes]++;
    }
    return table;
}

uint16_t shards_of_node(const struct shards *s, uint16_t node, uint16_t groups[SHARDS_MAX]) {
    uint16_t count = 0;
    if (!s->count) groups[count++] = 0;
    for (uint16_t group = 1; group <= s->count; group++)
        if (shards_has(s, group, node)) groups[count++] = group;
    return count;
}

void shards_configure(const struct shards *s, struct protocol_config *config, uint16_t members[SHARD_NODES_MAX]) {
    uint16_t group = config->group, nodes = config->member_count;
    if (!group || !s->count) return;
    config->members = members;
    config->member_count = shards_members(s, group, members);
    config->second = shards_leader(s, group) != config->node;
    config->returns = s->change;
    for (uint16_t node = 1; s->change && node <= nodes; node++) /* every other node is a spare */
        if (!shards_has(s, group, node)) members[config->member_count++] = node;
    config->spares = (uint16_t)(config->member_count - s->replicas);
}
