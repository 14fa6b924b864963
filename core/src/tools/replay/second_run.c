/* See second_run.h. */
#include "tools/replay/second_run.h"

#include <inttypes.h>

#include "base/impure.h"
#include "protocol/script/script.h"
#include "report/view/rerun.h"

#define INPUT_SHOWN_MAX 120 /* characters */

/* ---- the step that violates a claim ---- */

struct step_look {
    struct rerun rerun; /* first, as its callbacks get the same context */
    const qrt_event *input;
    char timer[SCRIPT_TIMER_NAME_MAX];
};

/* The event with which the step began. EXPLAIN_NONE: it is not recorded. */
static uint64_t input_of_step(const struct trace *t, const struct property *p) {
    const uint64_t inputs = KIND(RECEIVE) | KIND(TIMER) | KIND(PROPOSE) | KIND(OPINION) | KIND(START) | KIND(CRASH);
    const qrt_event *e;
    for (uint64_t i = p->event; (e = trace_at(t, i)) && e->time == p->time; i--)
        if (e->node == p->node && kind_in(e->kind, inputs)) return i;
    return EXPLAIN_NONE;
}

static void take_timer_name(void *context, const char *name, const char *text) {
    struct step_look *look = context;
    char wanted[32];
    text_format(wanted, sizeof wanted, SCRIPT_TIMER_FIELD "%" PRIu64, look->input->index);
    if (!strcmp(name, wanted)) text_format(look->timer, sizeof look->timer, "%s", text);
}

static void look_at_node(void *context, uint64_t number, uint16_t node, const struct protocol *p, const void *state) {
    struct step_look *look = context;
    if (node != look->input->node) return;
    rerun_state(&look->rerun, number, node, p, state);
    if (state && look->input->kind == QRT_KIND_TIMER) p->inspect(state, take_timer_name, look);
}

/* The message, the timer's name or the proposed value; no bytes if it is not known. */
static struct bytes contents_of_input(const struct step_look *look, const json_t *proposed) {
    const qrt_event *e = look->input;
    const struct rerun_message *m = e->kind == QRT_KIND_RECEIVE ? rerun_message(&look->rerun, e->link) : NULL;
    char hash[20];
    text_format(hash, sizeof hash, "%016" PRIx64, e->value);
    const char *value = e->kind == QRT_KIND_PROPOSE ? json_string_value(json_object_get(proposed, hash)) : NULL;
    return m ? catalog_at(&look->rerun.texts, m->all) : bytes_text(value ? value : look->timer);
}

static void say_input(struct cluster *c, const struct step_look *look, struct explain_point *out) {
    json_t *proposed = cluster_proposed(c);
    struct buffer shown = {0};
    size_t at = strlen(out->says);
    unicode_brief(&shown, contents_of_input(look, proposed), INPUT_SHOWN_MAX, 0);
    if (shown.size)
        text_fit(out->says + at, sizeof out->says - at, look->input->kind == QRT_KIND_RECEIVE ? ": %s" : ": \"%s\"",
                 buffer_text(&shown));
    buffer_free(&shown);
    json_decref(proposed);
}

/* A node changes only in its handlers, so all changes that the second run has seen are of this step. */
static void say_changed(const struct rerun *r, struct explain_point *out) {
    char lines[2 * EXPLAIN_SAYS_MAX] = "", *rest;
    struct buffer shown = {0};
    if (r->change_count) rerun_say_changes(r, r->changes[r->change_count - 1].event, out->node, lines, sizeof lines);
    for (char *line = strtok_r(lines, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        buffer_printf(&shown, shown.size ? ", " : "; then ");
        unicode_brief(&shown, bytes_text(line), INPUT_SHOWN_MAX, 0);
    }
    text_fit(out->shows, sizeof out->shows, "%s", buffer_text(&shown));
    buffer_free(&shown);
}

static void learn_step(struct cluster *c, const struct property *p, struct explain_point *out) {
    const struct trace *t = cluster_trace(c);
    uint64_t input = input_of_step(t, p);
    struct sim_rerun *again = input == EXPLAIN_NONE ? NULL : c->class->rerun(c->runtime);
    if (!again) return;
    struct step_look *look = mem_zero(1, sizeof *look);
    struct onlooker o = {look, input, p->event + 1, .event = rerun_event, .frame = rerun_frame, .state = look_at_node};
    look->rerun.trace = t;
    look->input = trace_at(t, input);
    if (c->class->run_again(again, &o)) {
        explain_point_fill(out, input, look->input);
        say_input(c, look, out);
        say_changed(&look->rerun, out);
    }
    rerun_free(&look->rerun);
    c->class->forget_rerun(again);
}

static bool learn_steps(struct cluster *c) {
    struct second_run *s = &c->second;
    size_t before = s->step_count;
    VERDICTS_EACH(p, &c->judged.verdicts) {
        if (!violated_by_step(p) || s->step_count == SECOND_RUN_STEPS || second_run_at(s, p->event)) continue;
        s->steps[s->step_count].event = p->event;
        learn_step(c, p, &s->steps[s->step_count++].input);
    }
    return s->step_count > before;
}

/* ---- whether the run repeats ---- */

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

/* It compares again only when the run has doubled, so that a check in a loop takes linear time. */
static bool learn_difference(struct cluster *c) {
    struct second_run *s = &c->second;
    struct comparison k = {cluster_trace(c)};
    struct onlooker o = {&k, UINT64_MAX, UINT64_MAX, .event = is_same_event};
    if (s->differs || !impure_may_differ(protocol_impure(c->config.protocol))) return false;
    struct sim_rerun *again = k.first->count >= 2 * s->compared ? c->class->rerun(c->runtime) : NULL;
    if (!again) return false;
    s->differs = !c->class->run_again(again, &o) || k.seen < k.first->count;
    s->compared = k.seen;
    c->class->forget_rerun(again);
    return s->differs;
}

/* ---- all ---- */

/* A handler that has failed may have been an endless loop, so such a run is not repeated. */
bool second_run_learn(struct cluster *c) {
    struct runtime_counts counts;
    if (!c->config.protocol->user || !c->class->rerun) return false;
    c->class->counts(c->runtime, &counts);
    if (counts.raised) return false;
    bool differs = learn_difference(c);
    return learn_steps(c) || differs;
}
