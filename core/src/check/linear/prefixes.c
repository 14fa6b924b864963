/* See prefixes.h. */
#include "check/linear/prefixes.h"

#include "base/order.h"

#define UNOBSERVABLE (UINT32_C(1) << 31) /* above the number of every value */

struct prefix_range {
    uint32_t begin, end;
};

static struct bytes flat_text(const struct value *v) {
    return bytes_of(v->text, v->written);
}

void prefixes_observe(struct prefixes *p, const struct model *m, const struct step *step) {
    if (step->checked) p->by_length = true;
    if (step->kind == STEP_PUT || step->kind == STEP_APPEND || step->a == STATE_NIL) return;
    array_reach(&p->observed, step->a + 1);
    p->observed.at[step->a] = flat_text(&m->values[step->a]);
}

static int observed_order(const void *a, const void *b) {
    return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

void prefixes_begin(struct prefixes *p, const struct model *m) {
    for (size_t i = 1; i < m->value_count; i++)
        if (m->values[i].digest) return; /* a digest does not show how its string begins */
    size_t count = 0;
    for (size_t i = 0; i < p->observed.count; i++)
        if (p->observed.at[i].data) p->observed.at[count++] = p->observed.at[i];
    p->observed.count = count;
    sort_stable(p->observed.at, p->observed.count, sizeof *p->observed.at, observed_order);
    p->on = true;
}

/* The strings of the range agree in their first `at` bytes. Finds the first whose next bytes compare with `piece` as
 * `least` or more. */
static uint32_t range_bisect(const struct prefixes *p, struct prefix_range r, uint64_t at, struct bytes piece,
                             int least) {
    while (r.begin < r.end) {
        uint32_t middle = r.begin + (r.end - r.begin) / 2;
        struct bytes rest = bytes_of(p->observed.at[middle].data + at, p->observed.at[middle].size - at);
        if (rest.size > piece.size) rest.size = piece.size;
        if (bytes_compare(rest, piece) < least)
            r.begin = middle + 1;
        else
            r.end = middle;
    }
    return r.begin;
}

enum { FEW = 3 }; /* most values begin fewer strings than this, so the end of their range is first sought there */

/* A rope narrows the range of its parent, which has a lower number. A flat value narrows that of nil: all strings. */
static struct prefix_range range_of(const struct prefixes *p, const struct model *m, size_t value) {
    if (value == STATE_NIL) return (struct prefix_range){0, (uint32_t)p->observed.count};
    const struct value *v = &m->values[value];
    struct bytes piece = flat_text(v->text ? v : &m->values[v->suffix]);
    uint64_t at = m->values[v->parent].roll.length;
    struct prefix_range r = p->ranges[v->parent];
    r.begin = range_bisect(p, r, at, piece, 0);
    struct prefix_range near = {r.begin, r.end - r.begin > FEW ? r.begin + FEW : r.end};
    uint32_t end = range_bisect(p, near, at, piece, 1);
    r.end = end < near.end ? end : range_bisect(p, (struct prefix_range){end, r.end}, at, piece, 1);
    return r;
}

uint32_t prefixes_class(struct prefixes *p, const struct model *m, uint32_t state) {
    if (!p->on || state == STATE_NIL) return state;
    if (state >= UNOBSERVABLE || !budget_grow(m->budget, &p->ranges, &p->range_capacity, state + 1, sizeof *p->ranges))
        return STATE_FULL;
    for (; p->range_count <= state; p->range_count++) p->ranges[p->range_count] = range_of(p, m, p->range_count);
    uint64_t length = p->by_length ? m->values[state].roll.length : 0;
    if (p->ranges[state].begin < p->ranges[state].end || length >= STATE_FULL - UNOBSERVABLE) return state;
    return UNOBSERVABLE | (uint32_t)length;
}

void prefixes_free(struct prefixes *p, struct budget *budget) {
    array_free(&p->observed);
    budget_free(budget, &p->ranges, &p->range_capacity, sizeof *p->ranges);
}
