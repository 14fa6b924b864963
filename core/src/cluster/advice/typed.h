/* What a user types in a call: names of nodes, short forms of arguments, and what is valid but probably a mistake. */
#pragma once

#include "cluster/cluster.h"

/* The number of the node "n3", or of the node that is the "leader" or the first "follower" now. Without a cluster (c is
 * NULL) there are no roles. */
qrt_status typed_node(struct cluster *c, const char *name, uint16_t *node, struct error *e);
/* Appends the directive that the call of a verb means (qrt_call_directive), and may set a warning. c is NULL if the
 * directive is for a plan. Other mistakes are left to the reader of directives. */
qrt_status typed_directive(struct cluster *c, struct bytes call, struct buffer *out, struct error *e);
qrt_status typed_test_call(const struct runtime_config *config, json_t *call, struct error *e); /* the same, in place */
/* Of such a call: renames for_ and from_; says whether it has no time of its own. */
void typed_drop_underscores(json_t *call);
bool typed_is_now(const json_t *call);
void typed_warn_of_value(const struct cluster *c); /* that a user proposes */
/* In a call, `from` and `to` name one direction of a cut, as they do for the other faults of links. A stored plan says so
 * with one_way. */
void typed_direct(json_t *call);
