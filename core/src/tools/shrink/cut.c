/* See cut.h. */
#include "tools/shrink/cut.h"

#include "client/rpc/clients.h"
#include "cluster/guest/rpc.h"
#include "tools/shrink/plan.h"
#include "tools/shrink/simplify.h"

#define LIMIT_UNIT_NS (QRT_SECOND / 20) /* a new time limit is a multiple of it */

/* The plan of programs counts its times from when they are ready. */
static int64_t plan_origin(const struct runner *r) {
    struct rpc_summary workload = {0};
    if (cluster_workload(r->cluster)) r->cluster->class->workload(r->cluster->runtime, &workload);
    return workload.plan_began;
}

int64_t last_firing(const struct runner *r, const struct directive *d, int64_t time) {
    const struct trace *t = cluster_trace(r->cluster);
    for (uint64_t i = t->count; i-- > trace_first(t);) {
        const qrt_event *e = trace_at(t, i);
        if (e->kind == QRT_KIND_FAULT && e->index == d->id && e->detail == d->verb && e->time <= time) return e->time;
    }
    return trace_first(t) ? time : NO_FIRING;
}

bool cut_faults(struct run_spec *spec, const struct runner *r, int64_t time) {
    int64_t end = time - plan_origin(r), shown = time + spec->election_timeout;
    struct plan early = {0};
    struct sieve sieve = {&early};
    bool cut = false;
    plan_absolute(&spec->plan);
    for (size_t i = 0; i < spec->plan.directives.count; i++) {
        struct directive d = spec->plan.directives.at[i];
        bool late = d.moment_count || follows_trigger(&d) ? last_firing(r, &d, time) == NO_FIRING : d.at > end;
        bool goes_on = (d.timing == FAULT_EVERY || d.count > 1 || d.moment_count > 1) && d.until > end;
        cut = cut || late || goes_on;
        if (goes_on) d.until = end;
        sieve_offer(&sieve, &d, !late);
    }
    plan_free(&spec->plan);
    spec->plan = early;
    /* The end of its plan heals a run, or ends one that has violated another property. That must not come too early. */
    if (cut && !cluster_workload(r->cluster)) spec->lasts = r->heals < shown ? r->heals : shown;
    return cut;
}

bool cut_load(struct run_spec *spec, const struct runner *r, int64_t time) {
    const struct rpc_options *workload = cluster_workload(r->cluster);
    int64_t origin = plan_origin(r), end = workload && time - origin < workload->time_limit ? time : origin;
    for (size_t i = 0; i < spec->plan.directives.count; i++) {
        int64_t fired = last_firing(r, &spec->plan.directives.at[i], time);
        if (fired > end) end = fired;
    }
    return end > origin && simplify_time_limit(spec, ((end - origin) / LIMIT_UNIT_NS + 1) * LIMIT_UNIT_NS);
}
