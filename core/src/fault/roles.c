/* See roles.h. */
#include "fault/roles.h"

#include <string.h>

#include "base/check.h"
#include "base/text.h"

const char *role_meant(const char *word) {
    if (word && text_lists("primary head coordinator", word)) return "leader";
    return word && !strcmp(word, "backup") ? "follower" : word;
}

bool role_is_only_shown(const char *word) {
    return word && text_lists("tail middle master witness participant proposer acceptor learner", word);
}

const char *role_of_id(unsigned id) {
    return id == ID_OF_LEADER ? "leader" : id == ID_OF_FOLLOWER ? "follower" : NULL;
}

uint16_t role_id(const char *word) {
    for (uint16_t id = ID_OF_LEADER; word && id <= ID_OF_FOLLOWER; id++)
        if (!strcmp(role_meant(word), role_of_id(id))) return id;
    return 0;
}

static bool has_role(const struct directive *d, uint16_t role) {
    return d->node == role || d->from == role || d->to == role || d->group_of[role];
}

bool directive_has_roles(const struct directive *d) {
    return has_role(d, ID_OF_LEADER) || has_role(d, ID_OF_FOLLOWER);
}

bool directive_needs_leader(const struct directive *d) {
    return d->target == FAULT_LEADER || d->target == FAULT_FOLLOWER || d->shape == FAULT_SOLO || directive_has_roles(d);
}

/* If groups name a node both by its id and by its role, the role decides. */
static bool cast_role(struct directive *d, uint16_t role, uint16_t node) {
    if (!node) return !has_role(d, role);
    if (d->node == role) d->node = node;
    if (d->from == role) d->from = node;
    if (d->to == role) d->to = node;
    if (d->group_of[role]) d->group_of[node] = d->group_of[role];
    d->group_of[role] = 0;
    return true;
}

bool directive_cast(struct directive *d, struct fault_roles roles) {
    return cast_role(d, ID_OF_LEADER, roles.leader) && cast_role(d, ID_OF_FOLLOWER, roles.follower);
}

/* The most eligible nodes that a target takes. */
static uint16_t target_count(uint8_t target, uint16_t nodes) {
    if (target == FAULT_MAJORITY) return (uint16_t)(nodes / 2 + 1);
    return (uint16_t)(target == FAULT_MINORITY ? (nodes - 1) / 2 : 1);
}

uint16_t fault_targets(const struct directive *d, uint64_t random, uint16_t nodes, uint16_t leader, const bool *suits,
                       uint16_t *out) {
    uint16_t candidates = 0, taken = 0;
    CHECK(nodes >= 1 && nodes <= SIM_NODES_MAX);
    if (d->target == FAULT_NODE || d->target == FAULT_LEADER) {
        out[0] = d->target == FAULT_NODE ? d->node : leader;
        return out[0] >= 1 && out[0] <= nodes;
    }
    for (uint16_t i = 1; i <= nodes; i++)
        if ((!suits || suits[i]) && !(d->target == FAULT_FOLLOWER && i == leader)) out[candidates++] = i;
    if (d->target == FAULT_ALL) return candidates;
    for (; taken < target_count(d->target, nodes) && taken < candidates; taken++) { /* Fisher and Yates */
        uint64_t left = (uint64_t)(candidates - taken);
        uint64_t pick = taken + random_scale(random_keyed(random, taken, 0), left);
        uint16_t picked = out[pick];
        out[pick] = out[taken];
        out[taken] = picked;
    }
    return taken;
}
