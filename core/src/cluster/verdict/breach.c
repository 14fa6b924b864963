/* See breach.h. */
#include "cluster/verdict/breach.h"

#include "base/text.h"
#include "fault/outcome.h"

static bool has_leases(const struct cluster *c) {
    const struct protocol *p = c->config.protocol;
    return c->config.options.cache_lease ||
           (p->reads && p->reads->lease && p->reads->lease(c->config.protocol_options));
}

void cluster_note_assumptions(struct cluster *c, const struct plan *plan) {
    const struct protocol *p = c->config.protocol;
    for (size_t i = 0; i < plan->directives.count; i++) {
        struct directive *d = &plan->directives.at[i];
        bool counts = p->user || p->model->bound || (d->verb == FAULT_SKEW && has_leases(c));
        /* A built-in protocol that tolerates copies also tolerates late ones. */
        if (!p->user && d->verb == FAULT_DUPLICATE && p->model->tolerates_duplicates) continue;
        if (!counts || !directive_harms(d)) continue;
        const struct plan one = {.directives.at = d, .directives.count = 1};
        struct broken_assumption b = (p->user ? assumption_broken_links : assumption_broken)(&one, &c->config);
        if (b.at < cluster_now(c)) b.at = cluster_now(c);
        bool loses_one = p->user && !p->model->bound && d->verb == FAULT_LOSE && !d->moment_count;
        struct broken_assumption *first = loses_one ? &c->lost : &c->broken;
        if (b.assumes && (!first->assumes || b.at < first->at)) *first = b;
    }
}

/* Whether the sender or the receiver of a dropped message was down while it was in flight. */
static bool met_crash(const struct trace *t, uint64_t number) {
    const qrt_event *drop = trace_at(t, number);
    for (bool in_flight = true; number--;) {
        const qrt_event *e = trace_at(t, number);
        if (e->kind == QRT_KIND_CRASH && (e->node == drop->node || (in_flight && e->node == drop->peer))) return true;
        if (e->kind == QRT_KIND_START && e->node == drop->node && !in_flight) break;
        if (e->kind == QRT_KIND_SEND && e->link == drop->link) in_flight = false;
    }
    return false;
}

/* A reliable link promises delivery only between running nodes, and a counterexample loses the other messages by
 * `lose`. Without the whole trace, every `lose` counts. */
static struct broken_assumption unexcused_loss(const struct cluster *c) {
    struct broken_assumption b = c->lost;
    const struct trace *t = b.assumes ? cluster_trace(c) : NULL;
    if (!t || !trace_at(t, 0)) return b;
    for (uint64_t i = 0; i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        if (e->kind == QRT_KIND_DROP && e->detail == QRT_DROP_LOSS && e->time >= b.at && !met_crash(t, i))
            return (struct broken_assumption){b.assumes, b.verb, e->time};
    }
    return (struct broken_assumption){0};
}

struct breach cluster_planned_breach(const struct cluster *c) {
    struct broken_assumption first = unexcused_loss(c);
    if (c->broken.assumes && (!first.assumes || c->broken.at <= first.at)) first = c->broken;
    struct breach b = {.at = first.at, .assumes = first.assumes};
    if (!b.assumes || b.at > cluster_now(c)) return (struct breach){0};
    text_format(b.how, sizeof b.how, "a fault of the plan: %s", fault_verb_name(first.verb));
    return b;
}

/* The monitor reads the trace only when it is asked, so it does not slow campaigns and forks. */
static void monitor_simulated(struct cluster *c) {
    const struct trace *t = cluster_trace(c);
    const struct fault_model *m = c->config.protocol->model;
    if (!c->bounds)
        c->bounds =
            bounds_new(m, (uint16_t)c->config.options.nodes, m->bound(c->protocol_options), (struct trace_sink){0});
    bounds_read(c->bounds, t);
}

static void monitor_timers(struct cluster *c) {
    for (uint16_t i = 1; c->bounds && i <= (uint16_t)c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        bounds_late(c->bounds, i, v.late, v.late_at);
    }
}

struct breach cluster_own_loss(const struct cluster *c) {
    struct runtime_counts n;
    if (!c->runtime || !c->class->stand_still || c->config.protocol->model->tolerates_loss) return (struct breach){};
    c->class->counts(c->runtime, &n);
    const qrt_event *e = &n.first_loss;
    struct breach b = {.at = e->time, .assumes = e->kind ? "no message is lost" : NULL};
    text_format(b.how, sizeof b.how, "a message from n%u to n%u %s", e->peer, e->node,
                e->detail == QRT_DROP_FULL ? "found its queue full" : "died with its sender's process");
    return b;
}

static struct breach earlier_breach(struct breach a, struct breach b) {
    return !b.assumes || (a.assumes && a.at <= b.at) ? a : b;
}

struct breach cluster_breach(struct cluster *c) {
    if (!c->runtime)
        return c->bounds ? *bounds_first(c->bounds, true) : (struct breach){0}; /* a capture has no plans */
    if (c->config.options.runtime == RUNTIME_LIVE)
        monitor_timers(c);
    else if (c->config.protocol->model->bound && trace_at(cluster_trace(c), 0))
        monitor_simulated(c);
    else
        return cluster_planned_breach(c);
    struct breach seen = c->bounds ? *bounds_first(c->bounds, c->broken.assumes) : cluster_planned_breach(c);
    return earlier_breach(seen, cluster_own_loss(c));
}

void breach_say(const struct cluster *c, const struct breach *b, char *out, size_t size) {
    text_format(out, size, "%s at %.4g s; %s assumes that %s", b->how, (double)b->at / 1e9, c->config.protocol->name,
                b->assumes);
}
