/* A user's proposals and faults. Unlike those of a tool, they end a check that is under way, and they may set a warning.
 * A user's proposal is also routed to the leader while no call waits for it (routing.h). */
#pragma once

#include "cluster/cluster.h"

qrt_status user_proposes(struct cluster *c, uint16_t node, struct bytes data, uint64_t *ticket, struct error *e);
/* The values are as for cluster_propose_many. *first: the ticket of the first value. */
qrt_status user_proposes_many(struct cluster *c, uint16_t node, const uint8_t *data, const uint32_t *sizes,
                              size_t count, uint64_t *first, struct error *e);
qrt_status user_elects(struct cluster *c, uint16_t node, uint64_t *ticket, struct error *e);

qrt_status user_gives_fault(struct cluster *c, struct bytes directive_json, struct error *e);
qrt_status user_gives_plan(struct cluster *c, struct bytes plan_json, struct error *e);
/* As cluster_new_with. The setting "plan" is applied before the first messages of the nodes leave. */
struct cluster *user_starts(const char *protocol, const qrt_option *settings, size_t count,
                            const struct machine_class *machine, struct cluster_extras extras, struct error *e);
