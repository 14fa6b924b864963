/* See together.h. */
#include "tools/run/together.h"

#include <stdlib.h>

#include "base/order.h"
#include "tools/run/run.h"

struct decided {
    uint64_t instance;
    uint16_t node;
};

static int by_instance(const void *a, const void *b) {
    const struct decided *x = a, *y = b;
    return (x->instance > y->instance) - (x->instance < y->instance);
}

struct together together_in(const struct trace *t) {
    struct together found = {0};
    size_t count = 0;
    for (uint64_t i = trace_first(t); i < t->count; i++) count += trace_at(t, i)->kind == QRT_KIND_DECIDE;
    struct decided *all = mem_zero(count + 1, sizeof *all);
    count = 0;
    for (uint64_t i = trace_first(t); i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        if (e->kind == QRT_KIND_DECIDE) all[count++] = (struct decided){e->index, e->node};
        found.talked = found.talked || (together_sends(e) && e->peer != e->node);
    }
    sort_stable(all, count, sizeof *all, by_instance);
    for (size_t first = 0, end = 0; first < count; first = end) {
        bool several = false;
        for (; end < count && all[end].instance == all[first].instance; end++)
            several = several || all[end].node != all[first].node;
        if (several) found.decisions += end - first;
    }
    free(all);
    return found;
}

bool together_sends(const qrt_event *e) {
    bool detector = e->detail == WIRE_HEARTBEAT || e->detail == WIRE_SAMPLE || e->detail == WIRE_SHARD_MEMBERS;
    return e->kind == QRT_KIND_SEND && e->node < QRT_CLIENT && e->peer < QRT_CLIENT && !detector;
}
