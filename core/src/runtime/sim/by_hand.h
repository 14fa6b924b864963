/* Schedules that a user writes by hand: which timer a step means, and the calls that take such steps.
 * order.c carries the steps out.
 *
 * After a call of `hold`, restarts, resumptions and proposals also wait until the node's writes are durable. */
#pragma once

#include "runtime/sim/sim.h"

struct alarm *sim_timer_meant(const struct sim *s, const struct directive *d); /* of an `expire`; NULL: it is not set */
const char *sim_timer_name(const struct sim_node *n, const struct alarm *a);   /* NULL: it has only a number */
/* Runs until the node's writes are durable, so that the messages that wait for them are in flight. */
void sim_complete_step(struct sim *s, uint16_t node);
/* As in struct runtime_class. */
qrt_status sim_fault_by_hand(void *sim, const struct plan *plan, struct error *e);
void sim_timers(void *sim, void (*each)(void *, uint16_t node, uint32_t timer, const char *name, int64_t due),
                void *context);
