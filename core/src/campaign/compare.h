/* What a protocol costs: one run on a given seed, load and plan, and one probe of single proposals. The probe has no
 * faults, and each of its messages takes one unit of time. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"

/* JSON in: {"protocol", "nodes": 5, "seed": 1, "clients": 4, "operations": 400, "plan": {..}, "options": {name:
 * value}, "workload": {..}}. machine: the user's own, or NULL. Only protocol is required. JSON out: see qrt_compare in quorate.h. */
struct machine_class;
qrt_status compare_protocol(struct bytes spec_json, const struct machine_class *machine, struct buffer *report,
                            struct error *e);
