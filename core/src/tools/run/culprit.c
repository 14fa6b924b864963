#include "tools/run/culprit.h"

#include <stdlib.h>
#include <string.h>

#include "base/stopwatch.h"
#include "protocol/acts.h"

#define SINGLES_MAX 100  /* acts that are left out one at a time */
#define SLACK_EVENTS 200 /* a violation that is at most this many events later counts as the same */

enum stage { STAGE_WHOLE, STAGE_SINGLES, STAGE_FROM, STAGE_DONE };

struct culprit {
    struct run_spec spec;
    const char *property;
    bool at_end; /* it is judged at the end of a run only */
    enum stage stage;
    struct runner *trial;         /* NULL: no trial runs */
    struct acts acts;             /* of the trial */
    uint64_t events;              /* up to the violation */
    struct explain_point *points; /* each act up to it, as it was in the whole run */
    uint64_t *order;              /* the order in which the acts are left out */
    uint64_t count, next;
    struct explain_point harm; /* the violating event */
    bool onward;               /* SINGLES: the trial leaves out all later acts too */
    uint64_t low, high; /* FROM: leaving out all acts from `low` on removes the violation; from `high` on it does not */
    struct act_found found;
};

struct culprit *culprit_new(const struct run_spec *spec, const struct property *harm) {
    struct culprit *c = mem_zero(1, sizeof *c);
    spec_clone(&c->spec, spec);
    c->property = harm->name;
    c->at_end = harm->at_end;
    return c;
}

void culprit_free(struct culprit *c) {
    if (!c) return;
    if (c->trial) runner_free(c->trial);
    acts_free(&c->acts);
    spec_free(&c->spec);
    free(c->points);
    free(c->order);
    free(c);
}

static void begin_trial(struct culprit *c, uint64_t without, uint64_t until) {
    struct run_spec spec;
    struct error e = {0};
    spec_clone(&spec, &c->spec);
    acts_free(&c->acts);
    c->acts.without = without;
    c->acts.until = until;
    c->trial = runner_new_with(&spec, NULL, true, &c->acts, &e);
    if (!c->trial)
        c->stage = STAGE_DONE;
    else if (!c->at_end && c->stage != STAGE_WHOLE)
        c->trial->give_up = c->events + SLACK_EVENTS;
}

/* ---- the whole run: which acts there are ---- */

static void point_fill(const struct trace *t, uint64_t at, struct explain_point *p) {
    uint64_t input = at ? at - 1 : 0; /* the step's input; a start comes after its fault event */
    if (trace_at(t, input) && trace_at(t, input)->kind == QRT_KIND_FAULT) input++;
    const qrt_event *e = trace_at(t, input);
    p->number = input;
    if (e) explain_point_fill(p, input, e);
    if (e && e->group) text_format(p->shows, sizeof p->shows, ", in shard %u", e->group);
}

static bool is_at_fault(const struct explanation *x, uint16_t node) {
    return node == x->event.node || node == x->against.node || (x->quorums == EXPLAIN_SHARED && node == x->shared);
}

static void order_acts(struct culprit *c, const struct explanation *x) {
    uint64_t n = 0;
    for (int others = 0; others < 2; others++)
        for (uint64_t i = c->count; i-- > 0;)
            if (is_at_fault(x, c->points[i].node) != others) c->order[n++] = i;
}

static void end_whole(struct culprit *c) {
    const struct property *harm = verdicts_find(&c->trial->result.verdicts, c->property);
    bool violated = harm && harm->verdict == VERDICT_VIOLATED;
    struct explanation x = {0};
    const struct trace *t = cluster_trace(c->trial->cluster);
    c->events = run_events_until(c->trial, c->property);
    while (c->count < c->acts.count && c->acts.at[c->count] <= c->events) c->count++;
    c->points = mem_zero((size_t)c->count + 1, sizeof *c->points);
    c->order = mem_zero((size_t)c->count + 1, sizeof *c->order);
    for (uint64_t i = 0; i < c->count; i++) point_fill(t, c->acts.at[i], &c->points[i]);
    if (violated) cluster_explain(c->trial->cluster, t, harm, &x);
    c->harm = x.event;
    order_acts(c, &x);
    c->high = c->count;
    c->stage = c->count && violated ? STAGE_SINGLES : STAGE_DONE;
}

/* ---- runs without some acts ---- */

static void find(struct culprit *c, uint64_t from, uint64_t until) {
    c->found = (struct act_found){c->property, c->points[from], from, until};
    c->stage = STAGE_DONE;
}

static void end_without(struct culprit *c) {
    bool same = verdicts_violate(&c->trial->result.verdicts, c->property) &&
                run_events_until(c->trial, c->property) <= c->events + SLACK_EVENTS;
    if (c->stage == STAGE_SINGLES) {
        /* If the act is in the violating step, the bug may only have done the same in the node's next step. */
        const struct explain_point *act = &c->points[c->acts.without];
        c->onward = !c->onward && act->node == c->harm.node && act->time == c->harm.time;
        if (!same) {
            find(c, c->acts.without, c->acts.until);
        } else if (!c->onward && (++c->next == c->count || c->next == SINGLES_MAX)) {
            c->stage = STAGE_FROM;
        }
        return;
    }
    uint64_t middle = c->low + (c->high - c->low) / 2;
    if (same)
        c->high = middle;
    else
        c->low = middle;
}

static void begin_next(struct culprit *c) {
    if (c->stage == STAGE_WHOLE) {
        begin_trial(c, UINT64_MAX, UINT64_MAX);
    } else if (c->stage == STAGE_SINGLES) {
        uint64_t act = c->order[c->next];
        begin_trial(c, act, c->onward ? UINT64_MAX : act + 1);
    } else if (c->high - c->low > 1) {
        begin_trial(c, c->low + (c->high - c->low) / 2, UINT64_MAX);
    } else {
        find(c, c->low, UINT64_MAX);
    }
}

bool culprit_step(struct culprit *c, int64_t slice_ns) {
    int64_t deadline = slice_ns ? stopwatch_ns() + slice_ns : INT64_MAX;
    while (c->stage != STAGE_DONE && stopwatch_ns() < deadline) {
        if (!c->trial) begin_next(c);
        if (!c->trial || !runner_step(c->trial, slice_ns)) continue;
        if (c->trial->spent) /* it shows nothing, so no act is named */
            c->stage = STAGE_DONE;
        else if (c->stage == STAGE_WHOLE)
            end_whole(c);
        else
            end_without(c);
        runner_free(c->trial);
        c->trial = NULL;
    }
    return c->stage == STAGE_DONE;
}

const struct act_found *culprit_found(const struct culprit *c) {
    return &c->found;
}
