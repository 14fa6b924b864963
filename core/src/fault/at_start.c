/* See at_start.h. */
#include "fault/at_start.h"

#include "fault/verbs.h"

bool plan_hits_first_sends(const struct plan *plan) {
    for (size_t i = 0; i < plan->directives.count; i++) {
        const struct directive *d = &plan->directives.at[i];
        if (!d->at && (verb_scope(d->verb) == SCOPE_LINK || d->verb == FAULT_SLOW || directive_is_trap(d))) return true;
    }
    return false;
}

bool plan_follows_starts(const struct plan *plan) {
    for (size_t i = 0; i < plan->directives.count; i++) {
        const struct directive *d = &plan->directives.at[i];
        if (d->message || (verb_scope(d->verb) == SCOPE_ORDER && !d->moment_count)) return false;
    }
    return plan_hits_first_sends(plan);
}
