/* Finds where a plan exceeds a protocol's fault model: the broken assumption that may explain a violation.
 *
 * A simulated run finds late messages only if its whole trace is recorded. */
#pragma once

#include "fault/plan.h"
#include "protocol/protocol.h"

struct runtime_config;

struct broken_assumption {
    const char *assumes; /* "no message is lost"; NULL: the plan stays inside the model */
    uint8_t verb;        /* of the directive that breaks it first */
    int64_t at;          /* ns: when that takes effect */
};

/* The assumption of the model that the directive breaks; NULL: it breaks no assumption. */
const char *directive_breaks(const struct directive *d, const struct fault_model *m);
/* Whether it names a node that never fails, and would stop it. */
bool directive_stops_spared(const struct directive *d, const struct fault_model *m);
/* The first directive that breaks one. A witness may lose its disk. */
struct broken_assumption assumption_broken(const struct plan *plan, const struct runtime_config *c);
/* The first directive that a protocol's assumptions on links rule out, or a crash where a user allows none. */
struct broken_assumption assumption_broken_links(const struct plan *plan, const struct runtime_config *c);
/* Sets what the model tolerates of links. words: "fifo", "reliable", both, or "any"; NULL: they were not a text. */
qrt_status assumption_links(const char *words, struct fault_model *model, struct error *e);
