/* See schedule.h. */
#include "tools/shrink/schedule.h"

#include "base/text.h"
#include "fault/verbs.h"
#include "node/operations.h"
#include "runtime/sim/by_hand.h"
#include "runtime/sim/crash_bound.h"
#include "runtime/sim/matcher.h"

#define TICK_NS 200000 /* after a step: on quick hardware, enough for a write that a fix may add */
#define SETTLINGS_MAX 8

static uint16_t scheduled_node(const struct scheduled *step) {
    return step->d.verb == FAULT_DELIVER ? step->d.to : step->d.node;
}

uint32_t schedule_origin(const struct schedule *s, uint16_t node, uint32_t sequence) {
    for (size_t i = s->steps.count; i-- > 0;)
        if (scheduled_node(&s->steps.at[i]) == node && s->steps.at[i].sequence <= sequence) return s->steps.at[i].label;
    return ORIGIN_START;
}

void schedule_add(struct schedule *s, const struct scheduled *step) {
    array_push(&s->steps, *step);
}

void schedule_clone(struct schedule *to, const struct schedule *from) {
    *to = *from;
    spec_clone(&to->spec, &from->spec);
    array_copy(&to->steps, &from->steps);
}

void schedule_free(struct schedule *s) {
    spec_free(&s->spec);
    array_free(&s->steps);
    *s = (struct schedule){0};
}

/* ---- time ---- */

static void pass_until(struct sim *sim, int64_t time) {
    if (time > sim->now) sim_run(sim, time, NULL, 0);
}

static void settle_after(struct sim *sim, int64_t step) {
    int64_t until = step + TICK_NS;
    for (int round = 0; round < SETTLINGS_MAX && until > sim->now; round++) {
        pass_until(sim, until);
        for (size_t i = 0; i < sim->heap.count; i++) {
            struct heap_key key = sim->heap.keys[i];
            const struct queued_event *at = queued_event_at(sim, heap_slot(key));
            bool awaited = at->type == QUEUED_FLUSH || (at->type == QUEUED_FRAME && at->to > QRT_CLIENT);
            if (awaited && key.time >= until) until = key.time + 1;
        }
    }
}

/* ---- Each of the find_ functions fits a step to the present state. False: it cannot happen. ---- */

/* Without an earlier step, the terms and indices in a message may all differ. Its origin still identifies it. */
static const struct queued_event *sent_by_origin(const struct sim *sim, const struct schedule *taken,
                                                 const struct scheduled *step) {
    struct match_range range = {0};
    for (size_t i = taken->steps.count; i-- > 0 && taken->steps.at[i].label >= step->origin;) {
        const struct scheduled *earlier = &taken->steps.at[i];
        if (earlier->label == step->origin)
            return sim_match_in(sim, &step->d, (struct match_range){earlier->sequence, range.end});
        if (scheduled_node(earlier) == step->d.from) range.end = earlier->sequence;
    }
    return step->origin == ORIGIN_START ? sim_match_in(sim, &step->d, range) : NULL;
}

static bool find_message(const struct sim *sim, const struct schedule *taken, struct scheduled *step,
                         bool substitutes) {
    const struct queued_event *at = sent_by_origin(sim, taken, step);
    if (!at && substitutes) at = sim_match_in(sim, &step->d, (struct match_range){.newest = true});
    if (!at) return false;
    bool has_kind = *step->d.name;
    directive_name_message(&step->d, queued_event_bytes(at));
    if (!has_kind) *step->d.name = 0;
    step->origin = schedule_origin(taken, at->from, at->sent);
    return sim->nodes[at->to].host.up || !sim->config.protocol->model->tolerates_loss;
}

static bool find_timer(struct sim *sim, struct directive *d) {
    const struct alarm *a = sim_timer_meant(sim, d);
    if (!a) return false;
    text_format(d->name, sizeof d->name, "%s", sim_timer_name(&sim->nodes[d->node], a));
    pass_until(sim, a->due);
    return true;
}

/* The first idle client, or else the one that has waited longest. */
static uint16_t next_client(const struct sim *sim) {
    size_t best = 0;
    for (size_t i = 0; i < sim->clients.count; i++)
        if (sim->clients.at[i].ticket < sim->clients.at[best].ticket) best = i;
    bool all_busy = !sim->clients.count || sim->clients.at[best].ticket;
    if (all_busy && sim->clients.count < OPERATIONS_CLIENTS_MAX) best = sim->clients.count;
    return (uint16_t)(QRT_CLIENT + 1 + best);
}

static bool find_step(struct sim *sim, const struct schedule *taken, struct scheduled *step, bool substitutes) {
    struct directive *d = &step->d;
    const struct sim_node *n = &sim->nodes[d->node];
    if (d->verb == FAULT_DELIVER) return find_message(sim, taken, step, substitutes);
    if (d->verb == FAULT_EXPIRE) return find_timer(sim, d);
    if (d->verb == FAULT_PROPOSE && d->from) d->from = next_client(sim);
    step->tears = verb_of(d->verb)->stops && n->flush_busy;
    if (d->verb == FAULT_PAUSE || d->verb == FAULT_RESUME) return n->flush_busy;
    if (d->verb == FAULT_CRASH && !crash_bound_allows(sim, d->node)) return false;
    return n->host.up != (d->verb == FAULT_RESTART);
}

/* ---- runs ---- */

struct runner *schedule_follow(struct schedule *s, const struct protocol *own, bool substitutes) {
    struct run_spec spec;
    spec_clone(&spec, &s->spec);
    struct runner *r = runner_new_with(&spec, own, false, NULL, &(struct error){0});
    if (!r) return NULL;
    struct sim *sim = r->cluster->runtime;
    size_t count = s->steps.count;
    int64_t last = 0, earliest = 0;
    s->steps.count = 0;
    pass_until(sim, 1);
    for (size_t i = 0; i < count; i++) {
        struct scheduled step = s->steps.at[i];
        earliest += step.wait;
        if (!step.d.verb) continue;
        if (step.settles) settle_after(sim, last);
        pass_until(sim, earliest);
        step.wait = (step.settles ? earliest : sim->now) - last;
        if (!find_step(sim, s, &step, substitutes)) continue;
        step.sequence = (uint32_t)sim->heap.sequence;
        step.d.at = 0;
        cluster_direct(r->cluster, &step.d, &(struct error){0});
        last = earliest = step.d.at = sim->now;
        schedule_add(s, &step);
    }
    settle_after(sim, last);
    s->end = sim->now;
    s->length = s->steps.count + (size_t)sim->forced_steps;
    r->phase = RUN_CHECK;
    r->asks = 0;
    return r;
}

/* The heal lets a replay's cluster run on. */
void schedule_run(const struct schedule *s, struct run_spec *spec) {
    spec_clone(spec, &s->spec);
    if (spec->plan.directives.count == 1) spec->plan.last_id = spec->plan.directives.at->id = 1;
    for (size_t i = 0; i < s->steps.count; i++) plan_add(&spec->plan, &s->steps.at[i].d);
    plan_add(&spec->plan, &(struct directive){.verb = FAULT_HEAL, .timing = FAULT_AT, .at = s->end + TICK_NS});
    spec->until = s->end;
    spec->whole_plan = true; /* so a replay with other code can name the steps that do not happen */
}
