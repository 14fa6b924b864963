/* Adding and driving simulated clients. */
#pragma once

#include "runtime/sim/sim.h"

/* Adds a client with a workload, or a manual one (NULL). Returns its id; 0: no id is left. */
uint16_t sim_client_add(struct sim *s, const struct client_job *job);
size_t sim_client_room(const struct sim *s, size_t wanted); /* as in struct runtime_class */
/* One operation of a manual client; its ticket ends when the operation does. QRT_EBUSY while one is under way. */
qrt_status sim_client_submit(struct sim *s, uint16_t id, uint8_t operation, struct bytes command, uint64_t *ticket);
bool sim_client_close(struct sim *s, uint16_t id);                 /* as in struct runtime_class */
void sim_client_extend(struct sim *s, uint16_t id, int64_t until); /* of its operation under way */
void sim_clients_grow(struct sim *s);                              /* tells the clients that the members have changed */
/* A fault has copied this frame. If a client has sent it, that client is told. */
void sim_client_copied(struct sim *s, const struct queued_event *at);
void sim_clients_call(struct sim *s, struct client_call *call);
/* The workload's clients finish what is under way and begin nothing new. */
/* A client of the load sends its next request to that node now. If all are busy, `bits` choose one that gives up its
 * operation. False: no load runs. */
bool sim_clients_prompt(struct sim *s, uint16_t node, uint64_t bits);
void sim_client_make_ready(struct sim *s, uint16_t id); /* see client_make_ready */
void sim_clients_wake(struct sim *s);                   /* the timers that a hold has kept back are due now */
void sim_loads_begin(struct sim *s);                    /* those that wait for leaders, because a fault has begun */
void sim_clients_stop(struct sim *s);
