/* See constraint.h. */
#include "tools/explore/model/constraint.h"

qrt_status constraint_read(struct wanted *w) {
    if (!w->constrained || w->caller->judge) return QRT_OK;
    return error_set(w->e, QRT_ETYPE, "constraint is true if the watcher's `judge` checks one, or else false");
}

enum claim_answer constraint_ask(const struct wanted *w, const uint64_t *nodes, bool may_fail) {
    uint32_t number = (uint32_t)json_array_size(json_object_get(w->root, "invariants"));
    return w->caller->judge(w->caller->context, number, nodes, (size_t)w->nodes, may_fail);
}

qrt_status constraint_check(const struct wanted *w, const struct search *s) {
    if (!(s->cut & CUT_CONSTRAINT) || s->within || s->end != SEARCH_COMPLETE || w->pass != PASS_FIRST) return QRT_OK;
    return error_set(w->e, QRT_EINVAL,
                     "the first state of %s does not meet the constraint, so nothing would be searched; a constraint "
                     "returns true for the states whose steps are to be tried",
                     w->protocol->name);
}
