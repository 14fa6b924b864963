/* Plans as plain data: keeping them. Reading and writing JSON is in plan_json.c, drawing in plan_draw.c. */
#include "fault/plan.h"

#include <string.h>

#include "base/check.h"

void plan_free(struct plan *p) {
    array_free(&p->directives);
    *p = (struct plan){0};
}

void plan_clone(struct plan *to, const struct plan *from) {
    *to = *from;
    array_copy(&to->directives, &from->directives);
}

void plan_add(struct plan *p, const struct directive *d) {
    struct directive *added = array_add(&p->directives);
    *added = *d;
    if (!added->id) {
        CHECK(p->last_id < UINT32_MAX);
        added->id = p->last_id + 1;
    }
    if (added->id > p->last_id) p->last_id = added->id;
}

bool directive_is_drawn(const struct directive *d) {
    return d->target == FAULT_FOLLOWER || d->target == FAULT_RANDOM || d->target == FAULT_MAJORITY ||
           d->target == FAULT_MINORITY;
}

bool directives_are_twins(const struct directive *first, const struct directive *second) {
    bool alike = first->verb == second->verb && first->by == second->by && first->hold == second->hold &&
                 first->count == second->count && first->passes == second->passes && first->until == second->until &&
                 !memcmp(first->on, second->on, sizeof first->on);
    return first->timing == FAULT_AFTER && second->moment_count && !second->at && alike && first->node &&
           second->node && first->node != second->node;
}

bool plan_awaits(const struct plan *p, size_t place, bool before) {
    if (!place || place == p->directives.count || p->directives.at[place].timing != FAULT_AFTER) return false;
    const struct directive *d = &p->directives.at[place], *first = d - 1;
    return before || (first->verb == FAULT_SCENE && first->timing != FAULT_EVERY) ||
           (first->moment_count && !directives_are_twins(first, d));
}

void plan_absolute(struct plan *p) {
    bool awaits = false;
    for (size_t i = 0; i < p->directives.count; i++) {
        struct directive *d = &p->directives.at[i];
        bool is_known = d->timing == FAULT_AFTER && !awaits;
        awaits = plan_awaits(p, i + 1, awaits);
        if (is_known) d->timing = FAULT_AT;
        if (is_known && i) d->at = time_add(d[-1].at, d->at);
    }
}
