/* Finds where a plan exceeds a protocol's fault model: the broken assumption that may explain a violation. */
#pragma once

#include "fault/plan.h"
#include "protocol/protocol.h"

struct broken_assumption {
    const char *assumes; /* "no message is lost"; NULL: the plan stays inside the model */
    uint8_t verb;        /* of the directive that breaks it first */
    int64_t at;          /* ns: when that takes effect */
};

/* The assumption of the model that the directive breaks; NULL: it breaks no assumption. */
const char *directive_breaks(const struct directive *d, const struct fault_model *m);
struct broken_assumption assumption_broken(const struct plan *plan, const struct fault_model *model);
