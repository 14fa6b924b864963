/* Finds where a run diverges from another. See view.h. */
#include <string.h>

#include "report/view/view.h"

static bool differs(const struct trace *t, const qrt_event *e, uint64_t number) {
    const qrt_event *then = trace_at(t, number);
    return then && memcmp(then, e, sizeof *e);
}

uint64_t view_parting(const struct trace *a, const struct trace *b) {
    uint64_t first = trace_first(a) > trace_first(b) ? trace_first(a) : trace_first(b);
    for (uint64_t i = first; i < a->count && i < b->count; i++)
        if (differs(a, trace_at(b, i), i)) return i;
    return EXPLAIN_NONE;
}

void view_rerun_init(struct view_rerun *r, const struct trace *was) {
    *r = (struct view_rerun){.was = was, .parting = EXPLAIN_NONE};
    trace_init(&r->trace, UINT64_MAX);
}

bool view_rerun_event(void *rerun, const qrt_event *e, uint64_t number) {
    struct view_rerun *r = rerun;
    trace_emit(&r->trace, e);
    if (r->parting == EXPLAIN_NONE && differs(r->was, e, number)) r->parting = number;
    return r->parting == EXPLAIN_NONE || number < r->parting + VIEW_OTHER_EVENTS;
}
