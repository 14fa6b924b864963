/* Plans as plain data: keeping them. Reading and writing JSON is in plan_json.c, drawing in plan_draw.c. */
#include "fault/plan.h"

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

bool plan_draws(const struct plan *p) {
    for (size_t i = 0; i < p->directives.count; i++) {
        const struct directive *d = &p->directives.at[i];
        bool sides = d->shape == FAULT_HALVES || d->shape == FAULT_RING || d->shape == FAULT_BRIDGE ||
                     (d->shape == FAULT_ONE && !d->node);
        bool times = d->gap.kind || (d->message && d->delay.kind > DIST_CONSTANT);
        if (directive_is_drawn(d) || d->node >= ID_OF_WORD || sides || times) return true;
    }
    return false;
}

bool directive_is_drawn(const struct directive *d) {
    return d->target == FAULT_FOLLOWER || d->target == FAULT_RANDOM || d->target == FAULT_MAJORITY ||
           d->target == FAULT_MINORITY;
}

void plan_absolute(struct plan *p) {
    int64_t previous = 0;
    for (size_t i = 0; i < p->directives.count; i++) {
        struct directive *d = &p->directives.at[i];
        if (d->timing == FAULT_AFTER) {
            d->timing = FAULT_AT;
            d->at = time_add(previous, d->at);
        }
        previous = d->at;
    }
}
