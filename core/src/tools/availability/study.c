/* See study.h. */
#include "tools/availability/study.h"

#include <stdlib.h>
#include <string.h>

#include "report/text/words.h"

#define UNIT_LEAST_NS 100000000
#define STRETCH_MAX 100 /* times the first unit, up to which timers and stalls may lengthen the window */

static const struct {
    void (*plan)(struct study *s);
    void (*run)(const struct study *s, struct task *t, struct probe_run *p);
    void (*take)(struct study *s, const struct task *tasks, size_t count);
} stages[] = {{pace_plan, pace_run, pace_take},
              {table_plan, table_run, table_take},
              {checks_plan, checks_run, checks_take},
              {samples_plan, samples_run, samples_take}};

void study_add(struct study *s, uint32_t subject, uint32_t number) {
    array_push(&s->tasks, (struct task){subject, number});
}

uint64_t study_seed(const struct study *s, enum stage stage, uint64_t subject, uint64_t number) {
    return random_keyed(random_keyed(s->design.seed, stage, 0), subject, number);
}

static void forget_strata(struct study *s) {
    for (size_t i = 0; i < s->strata.count; i++) array_free(&s->strata.at[i].done);
    s->strata.count = 0;
}

static void enter_stage(struct study *s, enum stage stage) {
    s->stage = stage;
    if (stage < STAGE_DONE) stages[stage].plan(s);
    double reached = stage == STAGE_DONE ? 1 : (int)stage / 10.0;
    if (reached > s->progress) s->progress = reached;
}

void study_begin(struct study *s) {
    int64_t unit = UNIT_LEAST_NS + 2 * s->design.longest_burst;
    s->pace = (struct pace){.unit = unit, .window = unit};
    s->troubled = s->design.irregular;
    enter_stage(s, STAGE_PACE);
}

void study_run(struct study *s, struct task *t) {
    struct error e = {};
    struct probe_run p = {&s->design, s->design.sets.at, s->design.requests[0], s->pace, .error = &e};
    stages[s->stage].run(s, t, &p);
    t->longest_timer = p.longest_timer;
    t->longest_stall = p.longest_stall;
    t->events = p.cluster ? cluster_trace(p.cluster)->count : 0;
    if (e.status) t->error = mem_copy(&e, sizeof e);
    probe_end(&p);
}

/* A stall that nearly outlasts the patience shows that a longer one could be taken for a stop. */
static qrt_status cover_all(struct study *s, int64_t timer, int64_t stall, bool *stretched, struct error *e) {
    struct pace *pace = &s->pace;
    bool stalls = stall > pace_patience(*pace) / 2;
    if (s->design.longest_option > timer) timer = s->design.longest_option;
    *stretched = stalls || timer > pace->window;
    if (stalls) pace->unit = stall / 2;
    if (timer > pace->window) pace->window = timer + timer / 2;
    if (pace->window < pace->unit) pace->window = pace->unit;
    if (pace->window <= STRETCH_MAX * s->first_unit) return QRT_OK;
    return error_set(
        e, QRT_EUNSUPPORTED,
        "%s has %s of %s, far longer than its fail-over. Availability skips quiet time, and would miss what "
        "that does: shorten it, or use a sweep with a random plan",
        s->design.protocol, stalls ? "a stall" : "a timer or a timeout",
        cell_seconds((double)(stalls ? stall : timer) / 1e9).text);
}

static void forget_errors(struct task *tasks, size_t count) {
    for (size_t i = 0; i < count; i++) free(tasks[i].error);
}

/* A long timer explains a failed check best, so it is looked at first. */
qrt_status study_advance(struct study *s, struct error *e) {
    scoped_array typeof(s->tasks) ran = s->tasks;
    const struct error *first = NULL;
    int64_t timer = 0, stall = 0;
    bool stretched = false;
    s->tasks = (typeof(s->tasks)){};
    s->ran = 0;
    for (const struct task *t = ran.at; t < ran.at + ran.count; t++) {
        if (!first) first = t->error;
        if (t->longest_timer > timer) timer = t->longest_timer;
        if (t->longest_stall > stall) stall = t->longest_stall;
        s->events += t->events;
    }
    enum stage stage = s->stage;
    if (!first) stages[stage].take(s, ran.at, ran.count);
    qrt_status status = s->first_unit ? cover_all(s, timer, stall, &stretched, e) : QRT_OK;
    if (!status && first && !stretched) status = (*e = *first).status;
    forget_errors(ran.at, ran.count);
    if (status) return status;
    if (stretched && stage != STAGE_PACE) {
        s->tasks.count = 0;
        forget_strata(s);
        enter_stage(s, STAGE_TABLE);
    } else if (!s->tasks.count) {
        enter_stage(s, stage + 1);
    }
    return QRT_OK;
}

void study_free(struct study *s) {
    forget_errors(s->tasks.at, s->tasks.count);
    forget_strata(s);
    array_free(&s->strata);
    array_free(&s->tasks);
    array_free(&s->alone);
    design_free(&s->design);
}
