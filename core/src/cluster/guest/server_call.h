/* Reads the words of the command quorate-fault (guest/server/call.h): a fault method of a cluster or wait_ready, then
 * its arguments by place, or as NAME=VALUE. */
#pragma once

#include "fault/plan.h"
#include "runtime/runtime.h"

/* The member read_call of struct server. */
qrt_status server_read_call(const struct runtime_config *c, const char *words, struct plan *out, int64_t *timeout,
                            struct error *e);
