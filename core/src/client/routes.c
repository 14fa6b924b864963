#include "client/routes.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/memory.h"

#define TABLE_BYTES (KEY_SLOTS * sizeof(struct shard_slot))

uint16_t routes_find(const struct routes *r, uint16_t slot) {
    return r->moved && r->moved[slot].version ? r->moved[slot].group : shards_of_slot(&r->shards, slot);
}

bool routes_learn(struct routes *r, uint16_t slot, struct shard_slot where) {
    if (!where.group || where.group > r->shards.count || where.version <= (r->moved ? r->moved[slot].version : 0))
        return false;
    if (where.state == SLOT_ARRIVES) return false; /* it names where the slot comes from */
    if (!r->moved) r->moved = mem_zero(1, TABLE_BYTES);
    r->moved[slot] = where;
    return true;
}

static size_t members_bytes(const struct routes *r) {
    return (r->shards.count + 1u) * sizeof *r->members;
}

uint16_t routes_members(const struct routes *r, uint16_t group, uint16_t *nodes) {
    if (r->members && r->members[group].version) return shards_list(r->members[group].nodes, nodes);
    return shards_members(&r->shards, group, nodes);
}

bool routes_meet(struct routes *r, uint16_t group, struct bytes told) {
    struct shard_nodes now;
    if (!r->shards.change || told.size != sizeof now) return false;
    memcpy(&now, told.data, sizeof now);
    now.nodes &= UINT64_MAX >> (SHARD_NODES_MAX - r->there);
    if (!now.nodes || now.version <= (r->members ? r->members[group].version : 0)) return false;
    if (!r->members) r->members = mem_zero(1, members_bytes(r));
    r->members[group] = now;
    return true;
}

void routes_free(struct routes *r) {
    free(r->moved);
    free(r->members);
}

void routes_clone(struct routes *to, const struct routes *from) {
    *to = *from;
    if (from->members) to->members = mem_copy(from->members, members_bytes(from));
    if (from->moved) to->moved = mem_copy(from->moved, TABLE_BYTES);
}

uint64_t routes_fingerprint(const struct routes *r) {
    uint64_t f = r->moved ? hash_bytes(r->moved, TABLE_BYTES, 0) : 0;
    return r->members ? hash_bytes(r->members, members_bytes(r), f) : f;
}
