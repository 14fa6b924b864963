/* See grow.h. */
#include "tools/explore/search/grow.h"

#include <stdlib.h>

#include "base/json.h"
#include "protocol/crashes.h"

#define SECONDS_DEFAULT 30
#define TIMEOUTS_DEFAULT 5u /* a higher limit is reached in one leap */
#define CRASHES_DEFAULT 2u
#define ALLOWANCE_FIRST 20000u
#define ALLOWANCE_GROWTH 3u

static void choose_requests(struct wanted *w) {
    static const char *const values[] = {"a", "b", "c", "d"};
    if (w->bounds.proposals || json_object_get(w->root, "clients")) return;
    if (w->passive || protocol_operations(w->protocol)) return; /* register_read chooses the clients */
    for (size_t i = 0; i < sizeof values / sizeof *values; i++)
        w->proposals[w->bounds.proposals++] = bytes_text(values[i]);
}

qrt_status grow_read(struct wanted *w) {
    struct bounds *b = &w->bounds;
    if (!b->grows) return QRT_OK;
    if (json_object_get(w->root, "eventually"))
        return error_set(
            w->e, QRT_EOPTION,
            "grow cannot be used with eventually: growing bounds check only safety; leave one of them out");
    bool may_crash =
        !w->own || model_down(w->protocol->model->crashes, (int)w->nodes) || w->protocol->model->all_may_crash;
    if (!b->time_ns) b->time_ns = SECONDS_DEFAULT * QRT_SECOND;
    if (!json_object_get(w->root, "timeouts")) b->timeouts = TIMEOUTS_DEFAULT;
    if (!json_object_get(w->root, "crashes") && may_crash) b->crashes = CRASHES_DEFAULT;
    choose_requests(w);
    return QRT_OK;
}

/* ---- the schedule ---- */

static void add_stages(struct growth *g, const struct bounds *limits, uint32_t timeouts) {
    for (uint32_t requests = limits->proposals ? 1 : 0; requests <= limits->proposals; requests++) {
        for (uint32_t crashes = 0; crashes <= limits->crashes; crashes++) {
            array_push(&g->stages, (struct stage){requests, timeouts, crashes, ALLOWANCE_FIRST});
        }
    }
}

static bool includes(const struct stage *large, const struct stage *small) {
    return large->requests >= small->requests && large->timeouts >= small->timeouts && large->crashes >= small->crashes;
}

/* A timeout halves a stage's share of the work. A request, a crash and an open stage below it each quarter it. */
static double price_of(const struct growth *g, const struct stage *stage) {
    uint32_t timeouts = stage->timeouts <= TIMEOUTS_DEFAULT ? stage->timeouts : TIMEOUTS_DEFAULT + 1;
    uint32_t halvings = timeouts + 2 * (stage->requests + stage->crashes);
    double price = (double)stage->allowance * (double)(UINT64_C(1) << halvings);
    for (const struct stage *other = g->stages.at; other < stage; other++)
        if (other->phase == STAGE_OPEN && includes(stage, other)) price *= 4;
    return price;
}

/* NULL: no stage is open. */
static struct stage *next_stage(const struct growth *g) {
    struct stage *best = NULL;
    for (struct stage *stage = g->stages.at; stage < g->stages.at + g->stages.count; stage++)
        if (stage->phase == STAGE_OPEN && (!best || price_of(g, stage) < price_of(g, best))) best = stage;
    return best;
}

/* If no run has used all timeouts, more of them would add no run. */
static void note_end(struct growth *g, struct stage *stage, const struct search *s) {
    struct stage covered = *stage;
    if (stage->timeouts && !s->at_bound.timeouts) covered.timeouts = BOUND_NONE;
    stage->allowance *= ALLOWANCE_GROWTH;
    for (struct stage *other = g->stages.at; other < g->stages.at + g->stages.count; other++) {
        if (s->end == SEARCH_COMPLETE && includes(&covered, other)) other->phase = STAGE_COMPLETE;
        if (s->end == SEARCH_MEMORY && includes(other, stage)) other->phase = STAGE_TOO_LARGE;
    }
}

/* ---- turns ---- */

static void set_bounds(struct search *s, const struct stage *stage) {
    s->system.bounds.proposals = stage->requests;
    s->system.bounds.timeouts = stage->timeouts;
    s->system.bounds.crashes = stage->crashes;
}

static void take_turn(struct search *s, const struct stage *stage) {
    set_bounds(s, stage);
    system_learns(&s->system);
    s->effort_max = search_effort(s) + stage->allowance;
    search_run(s);
    s->effort_max = 0;
}

static bool is_over(const struct search *s) {
    return s->end == SEARCH_VIOLATED || s->end == SEARCH_INTERRUPTED || search_is_late(s);
}

static void copy_figures(struct search *to, const struct search *from) {
    to->count = from->count;
    to->within = from->within;
    to->steps = from->steps;
    to->depth = from->depth;
    to->system.judges.rests = from->system.judges.rests;
}

void grow_run(struct growth *g, struct search *s, void (*review)(void *context)) {
    const struct bounds limits = s->system.bounds;
    struct search largest = {0};
    scoped_array struct words first = {};
    for (uint32_t i = 0; i < limits.timeouts && i <= TIMEOUTS_DEFAULT; i++) add_stages(g, &limits, i);
    add_stages(g, &limits, limits.timeouts);
    system_begin(&s->system, &first); /* chooses the renamings, which must hold for all requests */
    for (struct stage *stage = next_stage(g); stage; stage = is_over(s) ? NULL : next_stage(g)) {
        take_turn(s, stage);
        review(s->context);
        note_end(g, stage, s);
        if (s->end != SEARCH_COMPLETE) {
            g->open_evidence |= s->has_evidence;
            continue;
        }
        g->complete_evidence |= s->has_evidence;
        largest.cut |= s->cut;
        if (s->count >= largest.count) copy_figures(&largest, s);
    }
    if (s->end == SEARCH_VIOLATED) return;
    const struct stage *last = &g->stages.at[g->stages.count - 1];
    set_bounds(s, last);
    if (!largest.count) return;
    copy_figures(s, &largest);
    s->cut = largest.cut;
    if (last->phase != STAGE_COMPLETE) s->cut |= next_stage(g) ? CUT_GROWTH_TIME : CUT_GROWTH_MEMORY;
    if (s->end != SEARCH_INTERRUPTED) s->end = SEARCH_COMPLETE;
}

/* ---- the result ---- */

void grow_doubt(const struct growth *g, const struct wanted *w, unsigned cut, struct verdicts *v) {
    const struct specification *claims = protocol_specification(w->protocol);
    bool has_checkers = w->clients || *protocol_judged_by(w->protocol, w->options);
    bool needs_evidence = g->open_evidence || (has_checkers && !(claims && claims->count));
    if (needs_evidence && !g->complete_evidence && cut & (CUT_GROWTH_TIME | CUT_GROWTH_MEMORY))
        findings_doubt(v, "the checkers had nothing to check within the completed bounds");
    if (cut & CUT_LIVENESS)
        findings_put(v, (struct property){"liveness", .judge = BY_CALLER}, NULL, "growing bounds check only safety");
}

static bool is_largest_complete(const struct growth *g, const struct stage *stage) {
    for (const struct stage *other = stage + 1; other < g->stages.at + g->stages.count; other++)
        if (other->phase == STAGE_COMPLETE && includes(other, stage)) return false;
    return stage->phase == STAGE_COMPLETE;
}

void grow_report(const struct growth *g, const char *noun, json_t *report, struct buffer *text) {
    json_t *list = json_array();
    for (const struct stage *stage = g->stages.at; stage < g->stages.at + g->stages.count; stage++) {
        if (!is_largest_complete(g, stage)) continue;
        bool any = stage->timeouts == BOUND_NONE;
        json_t *timeouts = any ? json_string("any") : json_integer(stage->timeouts);
        json_array_append_new(list, json_pack("{s:i, s:o, s:i}", "requests", stage->requests, "timeouts", timeouts,
                                              "crashes", stage->crashes));
        buffer_printf(text, "\ncompleted: %u %s(s), %u crash(es), ", stage->requests, noun, stage->crashes);
        buffer_printf(text, any ? "any number of timeouts" : "%u timeout(s)", stage->timeouts);
    }
    json_object_set_new(report, "completed", list);
}
