/* See constraint.h. */
#include "explore/constraint.h"

qrt_status constraint_read(struct wanted *w) {
    if (!w->constrained || w->caller->judge) return QRT_OK;
    return error_set(w->e, QRT_ETYPE, "constraint is true if the watcher's `judge` judges one, or else false");
}

bool constraint_admits(const struct wanted *w, const uint64_t *nodes) {
    struct buffer why = {0};
    uint32_t number = (uint32_t)json_array_size(json_object_get(w->root, "invariants"));
    w->caller->judge(w->caller->context, number, nodes, (size_t)w->nodes, &why);
    bool admitted = !why.size;
    buffer_free(&why);
    return admitted;
}

qrt_status constraint_check(const struct wanted *w, const struct search *s) {
    if (!(s->cut & CUT_CONSTRAINT) || s->within || s->end != SEARCH_COMPLETE || w->pass != PASS_FIRST) return QRT_OK;
    return error_set(w->e, QRT_EINVAL,
                     "the first state of %s does not meet the constraint, so nothing would be searched; a constraint "
                     "returns true for the states whose steps are to be tried",
                     w->protocol->name);
}
