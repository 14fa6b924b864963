/* See beginning.h. */
#include "check/linear/beginning.h"

#include <stdlib.h>

static bool is_demand(const struct step *s) {
    return s->kind == STEP_OBSERVE || s->kind == STEP_SWAP || s->kind == STEP_EMPTY;
}

/* The first operation to return that saw a value before any write of it began, or SIZE_MAX. */
static size_t forced_find(const struct partition *p) {
    uint64_t *made = mem_alloc(p->model.value_count * sizeof *made), first = UINT64_MAX;
    size_t number = SIZE_MAX;
    for (size_t i = 0; i < p->model.value_count; i++) made[i] = UINT64_MAX;
    for (size_t i = 0; i < p->call_count; i++) {
        const struct step *s = &p->calls[i].step;
        uint32_t makes = step_makes(s);
        bool again = s->kind == STEP_SWAP && s->a == s->b;
        if (makes != STATE_ILLEGAL && !again && p->calls[i].invoked < made[makes]) made[makes] = p->calls[i].invoked;
    }
    for (size_t i = 0; i < p->call_count; i++) {
        const struct call *c = &p->calls[i];
        if (!is_demand(&c->step) || c->step.kind == STEP_EMPTY) continue;
        if (c->returned >= made[c->step.a] || c->returned >= first) continue;
        first = c->returned;
        number = c->number;
    }
    free(made);
    return number;
}

/* Finds the operation that saw the next candidate value, after b->tried refuted values. False if no candidate is
 * left. */
static bool seen_find(const struct partition *p, struct beginning *b) {
    uint64_t written = UINT64_MAX;
    bool *known = mem_zero(p->model.value_count, sizeof *known), found = b->tried == 0;
    for (size_t i = 0; i < p->call_count; i++)
        if (!p->calls[i].step.pure && p->calls[i].returned < written) written = p->calls[i].returned;
    for (size_t i = 0, count = 0; i < p->call_count && !found; i++) {
        const struct call *c = &p->calls[i];
        if (!is_demand(&c->step) || c->invoked > written) continue;
        for (int nil = c->step.kind == STEP_EMPTY; nil >= 0 && !found; nil--) { /* "nil or empty" is two candidates */
            uint32_t value = nil ? STATE_NIL : c->step.a;
            if (known[value]) continue;
            known[value] = true;
            found = ++count == b->tried;
            if (found) b->number = c->number, b->nil = nil;
        }
    }
    free(known);
    return found;
}

uint32_t beginning_state(struct partition *p, struct beginning *b) {
    struct step step = {0};
    if (!b->chosen) {
        b->number = forced_find(p);
        b->nil = false;
        b->last = b->number != SIZE_MAX;
        if (!b->last) b->last = !seen_find(p, b);
        b->chosen = true;
    }
    if (b->number == SIZE_MAX) return model_value(&p->model, bytes_text("its first value"), true);
    if (b->nil) return STATE_NIL;
    return model_step_of(&p->model, &p->history->operations[b->number], &step) == STEP_NO_ROOM ? STATE_FULL : step.a;
}
