/* The clients and services of a named workload (client/rpc/clients.h) in the simulator. No fault touches their messages.
 * A client is as good as on its node's host, because delays would hide anomalies. A service is as far away as a node. */
#pragma once

#include "runtime/sim/sim.h"

void sim_rpc_begin(struct sim *s); /* if the options name a workload; before the nodes start */
void sim_rpc_clone(struct sim *to, const struct sim *from);
void sim_rpc_send(struct sim *s, uint16_t from, uint16_t to, const uint8_t *frame, uint32_t size);
void sim_rpc_deliver(struct sim *s, struct bytes frame);
void sim_rpc_timer(struct sim *s, uint64_t order);
void sim_rpc_crashed(struct sim *s, uint16_t node);
void sim_rpc_restarted(struct sim *s, uint16_t node);
void sim_rpc_stop(struct sim *s);

/* For servers.c. */
void sim_rpc_post(struct sim *s, const struct message *m); /* a client sends it */
void sim_rpc_take(struct sim *s, const struct message *m); /* the workload gets it now */
void sim_rpc_go_on(struct sim *s, int64_t waited);         /* the servers are ready */
bool sim_rpc_heal(void *sim);                              /* ends all faults. False: there were no faults */
void sim_rpc_begin_plan(void *sim);                        /* the times of waiting_plan count from now */
