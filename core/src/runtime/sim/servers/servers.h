/* Servers in the simulator (guest/server/). Each node, and each client of the workload, has a computer.
 *
 *   workload --request--> client's process --> its TCP --segments, over the links--> a node's TCP --> its processes
 *
 * The node's host says whether the processes run, so crashes and pauses are those of any node. Its TCP answers as long as
 * the node has power. Only faults of links hit a client.
 *
 * The workload waits until the servers are ready: at first, and after the healing. The times of the plan count from the
 * first of these moments, so only the trigger "first-start" hits a server that is still starting.
 *
 *   servers.c          the computers: their segments, their steps and their failures
 *   servers_ready.c    the wait for ready servers, and the command `init`
 *   servers_first_start.c  a fault in the first start
 *   servers_stop.c     graceful stops, and exits after I/O errors
 *   servers_leader.c   the command `leader`
 *   servers_calls.c    the faults that the test injects
 *   servers_test.c     the commands `test` and `check` */
#pragma once

#include "runtime/sim/sim.h"

void sim_servers_begin(struct sim *s);                    /* after the faults, before the nodes */
void sim_servers_free(struct sim *s);                     /* before the nodes' disks */
void sim_servers_wake(struct sim *s, uint16_t node);      /* it has started, or resumed */
void sim_servers_note_jump(struct sim *s, uint16_t node); /* of its wall clock */
void sim_servers_ended(struct sim *s, uint16_t node);
/* Shows a fault of a node, before it is carried out. True: it has begun a graceful stop, or waits for one, so it is done. */
bool sim_servers_hit(struct sim *s, const struct directive *d, uint16_t node, uint8_t fate);
void sim_servers_note_no_memory(struct sim *s, uint16_t node); /* right before that crash */
bool sim_servers_is_stopping(const struct sim *s, uint16_t node);
void sim_servers_note_io_error(struct sim *s, uint16_t node);
enum point_use { POINT_SPARED, POINT_OPEN, POINT_HALTS }; /* no fault aims at it; one may; one follows it */
enum point_use sim_servers_see_point(struct sim *s, uint16_t node, const struct crash_point *point);
void sim_servers_note_point(struct sim *s, uint16_t node, const char *point); /* a fault follows this crash point */
/* Each returns false if the event is not for a computer. */
bool sim_servers_timer(struct sim *s, uint32_t event_id, uint64_t order);
bool sim_servers_deliver(struct sim *s, const struct queued_event *at);
void sim_servers_request(struct sim *s, const struct message *m);
void sim_servers_await(struct sim *s);
bool sim_servers_awaited(const struct sim *s);
void sim_servers_find_leader(struct sim *s); /* if a fault waits for it */
/* The recovery of the workload test has passed. False: one of its commands is still to end. */
bool sim_servers_finish_test(struct sim *s);
/* Before a healing. True: all faults are those of the running test, so they stay until it ends. Otherwise it notes
 * whether the test loses a fault. */
bool sim_servers_defer_healing(struct sim *s);
bool sim_servers_finish_leader(struct sim *s); /* after the recovery. False: the command `leader` still runs */
void sim_servers_summarize(const struct sim *s, struct rpc_summary *out);
