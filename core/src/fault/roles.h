/* Roles in place of ids: "leader", "follower", and any other word that a status may show, such as "tail". At each firing
 * the runtime finds their nodes (runtime/targets.h). The fault stays with these nodes until it ends. */
#pragma once

#include "fault/plan.h"
#include "user/names.h"

#define ROLES_MAX (ID_OF_LAST - ID_OF_LEADER + 1)

struct fault_members { /* bit i - 1: node i */
    uint64_t removed, learners;
};
static inline bool members_have(uint64_t set, uint16_t node) {
    return node <= 64 && set >> (node - 1) & 1;
}
struct fault_roles {
    uint16_t nodes[ROLES_MAX]; /* by id - ID_OF_LEADER; 0: no node has the role */
    uint16_t candidate;
    struct fault_members members;
};
struct role_name {
    char text[NAME_TEXT_MAX];
};

/* "leader" or "follower" for one of their synonyms, such as "primary". Any other word, or NULL, stays. */
const char *role_meant(const char *word);
uint16_t role_id(const char *word); /* ID_OF_LEADER or ID_OF_FOLLOWER if the word means that; else 0 */
/* Whether a role may have that name. It may not be NULL, "n3", "c1", "random", or a typo such as "leadr". */
bool role_is_word(const char *word);
static inline bool id_is_role(unsigned id) {
    return id >= ID_OF_LEADER && id <= ID_OF_LAST;
}
uint16_t role_add(struct role_words *words, const char *word); /* returns its id; 0: there are too many */
struct role_name role_name(const struct role_words *words, unsigned id);

bool directive_has_role(const struct directive *d, uint16_t id);
bool directive_has_roles(const struct directive *d);
bool directive_needs_leader(const struct directive *d); /* it has roles, or its target or its shape is one */
/* Replaces a synonym, such as "backup", by "leader" or "follower". False: the role is no synonym. */
bool directive_replace_synonym(struct directive *d, uint16_t id);
/* Replaces each role by its node. False: no node has one of them. */
bool directive_cast(struct directive *d, const struct fault_roles *roles);
/* Writes the nodes that a directive hits to `out`, which has room for `nodes`, and returns how many. suits[id] says
 * which nodes are eligible (NULL: all). A named node is hit even if it is not. A minority has one of the voters too. */
uint16_t fault_targets(const struct directive *d, uint64_t random, uint16_t nodes, struct fault_members members,
                       const bool *suits, uint16_t *out);

/* With `on`, the node "peer" is read and written like a role. These turn that role into directive.peer, and back. */
void directive_peer_from_role(struct directive *d);
void directive_peer_to_role(struct directive *d);
