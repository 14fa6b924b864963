/* Which nodes a fault hits. Calls, plans and campaigns all ask here, in every runtime, when the fault fires.
 *
 * 1. A node that is given by number is always hit.
 * 2. A role means the members whose status shows it. If no node shows it, it may be a synonym (role_meant).
 * 3. Of several such nodes, a crash or a pause takes a random one, and any other fault the first. Nodes that are already
 *    under the same fault are skipped.
 *
 * "follower" never means a witness, a master, a primary or a coordinator. "leader" is hit even if it
 * is under the same fault, and a random isolation prefers a node that is not isolated. In atomic commit, a call uses
 * the transaction that the status shows, even a finished one, and takes its first participant that is up. */
#pragma once

#include "fault/faults.h"
#include "runtime/runtime.h"

typedef struct face_row target_row_fn(void *context, uint16_t node); /* of a node's status */

struct target_view { /* the nodes at one instant */
    const struct runtime_config *config;
    target_row_fn *row;
    void *context;
    bool at_call; /* a call wants a node's number now */
    struct cluster_seen seen;
};

/* Leaves `seen`, which is large, to the caller. */
static inline void target_view_init(struct target_view *v, const struct runtime_config *config, target_row_fn *row,
                                    void *context) {
    v->config = config;
    v->row = row;
    v->context = context;
    v->at_call = false;
}

uint16_t targets_leader(const struct target_view *v); /* 0: no node leads */
/* Each writes nodes to `who`, which has room for all, and returns their number. The first gives those that have the role
 * and suit the directive, in order. The second gives those that a directive of SCOPE_NODE hits. */
uint16_t targets_of_role(const struct target_view *v, const struct directive *d, const char *role, uint16_t *who);
uint16_t targets_hit(const struct target_view *v, const struct directive *d, uint64_t random, uint16_t *who);
/* A node for each role of the directive, and who the members are. */
struct fault_roles targets_cast(const struct target_view *v, const struct faults *f, const struct directive *d,
                                uint64_t random);
/* Whether the verb would stop a node that never fails. Only that node's number makes it a target. */
bool targets_spare(const struct runtime_config *c, uint8_t verb, uint16_t node);
bool targets_may_fail(const struct protocol *p, uint16_t node); /* it is neither Byzantine nor in never_fail */
/* Whether the node is among those that the seed has chosen to crash, as many as the fault model allows. This serves
 * nodes that stay down. */
bool targets_may_crash(const struct protocol *p, uint16_t nodes, uint64_t seed, uint16_t node);
