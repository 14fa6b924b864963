/* See second_run.h. */
#include "tools/capture/second_run.h"

#include "cluster/verdict/steps.h"
#include "user/impure.h"

struct comparison {
    const struct trace *first;
    uint64_t seen;
};

static bool is_same_event(void *context, const qrt_event *e, uint64_t number) {
    struct comparison *k = context;
    const qrt_event *then = trace_at(k->first, number);
    k->seen = number + 1;
    return then && !memcmp(then, e, sizeof *e);
}

static void record_again(struct cluster *c, struct step_log *log, uint64_t from, uint64_t last) {
    struct comparison k = {cluster_trace(c)};
    struct onlooker o = {&k, UINT64_MAX, last + 1, .event = is_same_event, .step_hook = &log->hook};
    struct sim_rerun *again = c->class->rerun(c->runtime);
    if (!again) return;
    step_log_begin(log, c->config.protocol, k.first, from);
    if (!c->class->run_again(again, &o)) log->until = 0;
    if (log->until > last) log->until = last + 1;
    c->class->forget_rerun(again);
}

static bool learn_steps(struct cluster *c) {
    struct cluster_steps *s = c->steps;
    size_t before = s->second_runs;
    uint64_t from, last;
    VERDICTS_EACH(p, &c->judged.verdicts) {
        while (s->second_runs + 1 < STEP_LOGS && cluster_steps_lack(c, p, &from, &last)) {
            struct step_log *log = &s->logs[++s->second_runs];
            record_again(c, log, from, last);
            if (!log->until) s->second_runs = STEP_LOGS - 1; /* a third run would differ too */
        }
    }
    return s->second_runs > before;
}

/* It compares again only when the run has doubled, so that a check in a loop takes linear time. */
static bool learn_difference(struct cluster *c) {
    struct comparison k = {cluster_trace(c)};
    if (c->second.differs || !impure_may_differ(protocol_impure(c->config.protocol))) return false;
    struct sim_rerun *again = k.first->count >= 2 * c->second.compared ? c->class->rerun(c->runtime) : NULL;
    if (!again) return false;
    struct onlooker o = {&k, UINT64_MAX, UINT64_MAX, .event = is_same_event};
    c->second.differs = !c->class->run_again(again, &o) || k.seen < k.first->count;
    c->class->forget_rerun(again);
    c->second.compared = k.seen;
    return c->second.differs;
}

/* A handler that has failed may have been an endless loop, so such a run is not repeated. */
static bool has_raised(struct cluster *c) {
    struct runtime_counts counts;
    c->class->counts(c->runtime, &counts);
    return counts.raised;
}

struct repetition {
    struct cluster *first;
    struct trace trace;
    bool state_differs;
};

static bool hash_event(void *context, const qrt_event *e, uint64_t) {
    trace_emit(&((struct repetition *)context)->trace, e);
    return true;
}

static void ignore_frame(void *, struct bytes) {}

static void compare_state(void *context, uint64_t, uint16_t node, const struct protocol *p, const void *state) {
    struct repetition *r = context;
    const void *first = cluster_view(r->first, node).state;
    r->state_differs |= state && first && p->fingerprint(state) != p->fingerprint(first);
}

bool second_run_is_same(struct cluster *c) {
    struct sim_rerun *again = c->runtime && c->class->rerun ? c->class->rerun(c->runtime) : nullptr;
    if (!again) return false;
    const struct trace *first = cluster_trace(c);
    struct repetition r = {c};
    struct onlooker o = {
        &r, first->count, UINT64_MAX, .event = hash_event, .frame = ignore_frame, .state = compare_state};
    trace_init(&r.trace, 0);
    bool same = !has_raised(c) && c->class->run_again(again, &o) && trace_hash(&r.trace) == trace_hash(first);
    trace_free(&r.trace);
    c->class->forget_rerun(again);
    return same && !r.state_differs;
}

bool second_run_learn(struct cluster *c) {
    if (!c->steps || has_raised(c)) return false;
    bool differs = learn_difference(c);
    return learn_steps(c) || differs;
}
