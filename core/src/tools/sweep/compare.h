/* What a protocol costs: one run on a given seed, load and plan, and one probe of single proposals. The probe has no
 * faults, and each of its messages takes one unit of time. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"

extern const struct option_table comparison_table;

/* machine: the user's own, or NULL. qrt_compare in quorate.h describes the JSON. */
struct machine_class;
qrt_status compare_protocol(struct bytes spec_json, const struct machine_class *machine, struct buffer *report,
                            struct error *e);
