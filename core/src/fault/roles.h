/* Roles in place of ids: "leader" and "follower" in links, in groups, and as the node of a fault that the engine carries
 * out. Each firing gives them to the nodes that have them then. The fault stays with these nodes until it ends. */
#pragma once

#include "fault/plan.h"

struct fault_roles { /* 0: no node has the role */
    uint16_t leader, follower;
};

/* "leader" or "follower" for a protocol's own word for them, such as "primary". Any other word, or NULL, stays. */
const char *role_meant(const char *word);
/* Whether it is a role such as "tail", which a status shows and the engine cannot follow. */
bool role_is_only_shown(const char *word);
uint16_t role_id(const char *word);  /* 0: the word is NULL, or no role */
const char *role_of_id(unsigned id); /* NULL: the id is no role */
bool directive_has_roles(const struct directive *d);
bool directive_needs_leader(const struct directive *d); /* it has roles, or its target or its shape is one */
/* Replaces each role by its node. False: no node has one of them. */
bool directive_cast(struct directive *d, struct fault_roles roles);
/* Writes the nodes that a directive hits to `out`, in order, and returns how many. leader 0: there is no leader.
 * suits[id] says which nodes are eligible (NULL: all). A named node or the leader is hit even if it is not eligible.
 * out has room for `nodes`. */
uint16_t fault_targets(const struct directive *d, uint64_t random, uint16_t nodes, uint16_t leader, const bool *suits,
                       uint16_t *out);
