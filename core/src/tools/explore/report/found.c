/* See found.h. */
#include "tools/explore/report/found.h"

#include <stdlib.h>

#include "base/text.h"
#include "check/unjudged.h"
#include "cluster/reports/values.h"
#include "protocol/crashes.h"
#include "report/text/report.h"
#include "tools/explore/liveness/eventually.h"
#include "tools/explore/model/own.h"
#include "tools/explore/report/advice.h"
#include "tools/explore/report/findings.h"
#include "tools/explore/report/simulated.h"
#include "tools/explore/report/step_words.h"
#include "tools/explore/report/untried.h"
#include "tools/explore/search/path.h"
#include "tools/explore/search/rest.h"
#include "user/impure.h"

static const char *request_noun(const struct wanted *w) {
    return w->clients ? "operation" : "proposal";
}

/* The protocol and its bounds, as a line. */
static void say_title(const struct wanted *w, const struct search *s, struct buffer *text) {
    buffer_printf(text, "%s with %llu node(s), ", w->protocol->name, (unsigned long long)w->nodes);
    if (w->bounds.grows && s->end != SEARCH_VIOLATED) buffer_printf(text, "and bounds that grow towards ");
    buffer_printf(text, "%u %s(s), at most %u crash(es)", s->system.bounds.proposals, request_noun(w),
                  s->system.bounds.crashes);
    if (w->goals.limited)
        buffer_printf(text, " and the states that %u timeout(s) can reach", w->goals.timeouts);
    else if (s->system.bounds.timeouts == BOUND_NONE)
        buffer_printf(text, " and any number of timeouts%s", w->fixed_coins ? "; the coins are fixed" : "");
    else
        buffer_printf(text, " and %u timeout(s)", s->system.bounds.timeouts);
    if (s->system.bounds.rounds) buffer_printf(text, ", up to round %u", s->system.bounds.rounds);
    if (system_has_free_timers(&s->system)) buffer_printf(text, "; only timeouts that change a node count");
    if (w->bounds.down && w->bounds.down < s->system.bounds.crashes)
        buffer_printf(text, "; at most %u node(s) down at a time", w->bounds.down);
    if (s->system.bounds.disk_loss) buffer_printf(text, "; one disk may be wiped or damaged");
    bool reliable = w->reliable;
    if (w->bounds.fifo || reliable)
        buffer_printf(text, "; %s%slinks%s", reliable ? "reliable " : "", w->bounds.fifo ? "FIFO " : "",
                      w->bounds.lossless && !reliable ? " without loss" : "");
    if (s->system.bounds.copies && !reliable)
        buffer_printf(text, "; at most %u duplicate(s)", s->system.bounds.copies - 1);
    if (nodes_synchronous(&s->system.nodes))
        buffer_printf(text, "; timers fire %s",
                      s->system.bounds.early_timeouts ? "at any time" : "only when no message is under way");
    if (system_pauses(&s->system)) buffer_printf(text, ", except to a paused node");
    if (*w->bug) buffer_printf(text, "; bug=%s", w->bug);
    buffer_printf(text, "\n");
}

static void say_size(const struct search *s, struct buffer *text) {
    buffer_printf(text, "\n%llu state(s), %zu of them distinct; depth %u", (unsigned long long)s->steps + 1, s->count,
                  s->depth);
    buffer_printf(text, "; probability of a collision: %.0e", seen_collision(s->count));
}

static struct verdicts verdicts_of(const struct wanted *w, const struct search *s, const struct stall *stall) {
    struct verdicts v = {0};
    struct register_clients *c = w->eventually ? NULL : w->clients;
    if (!w->eventually) findings_of_checkers(&v, &s->system.judges, s->last_account);
    if (w->goals.debts) findings_of_debts(&v, &s->system.judges, s->last_account, s->count, stall->cut_waits);
    if (w->own) own_verdicts(w->own, s->end == SEARCH_COMPLETE, stall->cut_unmet, &v);
    eventually_verdicts(w, s, stall, &v);
    if (c) {
        struct property p = {"linearizability", .evidence = {c->judged.count, "different outcome(s)"},
                             .judge = BY_CALLER};
        findings_put(&v, p, c->why.size ? buffer_text(&c->why) : NULL, NULL);
    }
    if (stall->kind == STALL_UNLIKELY) eventually_doubt_unlikely(w, stall, &v);
    if (s->end != SEARCH_COMPLETE) findings_incomplete(&v);
    if (impure_may_differ(protocol_impure(w->protocol))) findings_doubt(&v, IMPURE_CALL);
    if (impure_pop(protocol_impure(w->protocol))) findings_doubt(&v, "set.pop() may take another element in a run");
    if (stall->owes_again)
        findings_doubt(&v,
                       "in a fair run the nodes agree and differ again for ever, so it has no end to check; let the "
                       "updates stop");
    if ((w->goals.decided || w->goals.settles || w->goals.debts) && w->eventually && rest_holds_timers(&s->system))
        findings_doubt(&v,
                       "messages may hold a timer back for ever, and such runs are not checked; set `early_timeouts`");
    return v;
}

static void warn_of_unjudged(const struct search *s, json_t *root) {
    struct checkers *c = judges_checkers(&s->system.judges, s->last_account);
    uint64_t kinds = 0;
    for (size_t i = 0; i < s->system.nodes.events.count; i++)
        kinds |= UINT64_C(1) << s->system.nodes.events.at[i].kind % 64;
    impure_warn(protocol_impure(s->system.nodes.protocol), root);
    unjudged_warn(checkers_unjudged(c, kinds), root);
    checkers_free(c);
}

static unsigned cuts_of(const struct wanted *w, const struct search *s) {
    if (!w->own) return s->cut;
    bool skips_liveness =
        w->bounds.grows && s->end == SEARCH_COMPLETE && (eventually_has_goals(w) || rest_leaves_debts(s));
    bool impure = s->end != SEARCH_VIOLATED && impure_may_differ(protocol_impure(w->protocol));
    return s->cut | (skips_liveness ? CUT_LIVENESS : 0u) | (impure ? CUT_IMPURE : 0u) |
           (own_sampled_orders(w->own) ? CUT_ORDERS : 0u) | (own_missed_outcomes(w->own) ? CUT_DRAWS : 0u) |
           (rest_holds_timers(&s->system) ? CUT_HELD : 0u);
}

/* Whether the pass has left out the faults of links, apart from a given number of duplicates. */
static bool spared_links(const struct wanted *w, const struct system *s) {
    return w->own && w->eventually && !w->goals.debts && s->nodes.parcels.count;
}

static bool fired_timers_late(const struct system *s) {
    if (!system_timers_wait(s) || !s->nodes.parcels.count) return false;
    for (size_t i = 0; i < s->nodes.reactions.count; i++)
        if (s->nodes.reactions.at[i].input.kind == INPUT_TIMER) return true;
    return false;
}

static struct extent extent_of(const struct wanted *w, const struct search *s, const struct stall *stall) {
    const char *pop = s->end == SEARCH_VIOLATED ? NULL : impure_pop(protocol_impure(s->system.nodes.protocol));
    return (struct extent){.end = s->end,
                           .cut = cuts_of(w, s) | (pop ? CUT_POPS : 0u),
                           .pop = pop,
                           .derived_for = protocol_declares_state(w->protocol) ? w->protocol->judged_by : NULL,
                           .grown = w->bounds.grows,
                           .class_bounds = w->class_bounds,
                           .floats = w->own && own_sampled_draws(w->own),
                           .unordered = w->own && own_has_unordered(w->own),
                           .no_loss = spared_links(w, &s->system) && !w->bounds.lossless,
                           .no_duplicates = spared_links(w, &s->system) && w->may_repeat,
                           .asked = w->pass == PASS_FIRST ? protocol_asked(w->protocol) : NULL,
                           .unlikely = stall->kind == STALL_UNLIKELY,
                           .late_timers = w->own && fired_timers_late(&s->system),
                           .pauses = system_pauses(&s->system),
                           .depth = w->bounds.depth,
                           .capacity = w->bounds.capacity,
                           .timeouts = w->goals.limited ? w->goals.timeouts : w->bounds.timeouts,
                           .repeats = w->goals.repeats,
                           .tried = s->depth,
                           .shown = w->eventually ? eventually_goal(w, true) : NULL,
                           .open = w->eventually ? eventually_goal(w, false) : NULL};
}

static void put_figures(const struct search *s, double seconds, json_t *root) {
    put_int(root, "states", s->steps + 1);
    put_int(root, "distinct", s->count);
    put_int(root, "within", s->within);
    put_int(root, "depth", s->depth);
    put_int(root, "memory", s->memory);
    put_int(root, "kept", s->kept);
    put_real(root, "collision", seen_collision(s->count));
    put_real(root, "seconds", seconds);
}

void found_measure(json_t *report, const char *part, const struct buffer *text, size_t from) {
    size_t breaks = 0;
    for (size_t i = from; i < text->size; i++) breaks += text->data[i] == '\n';
    put_int(json_object_get(report, "layout"), part, breaks);
}

static const char *run_title(const struct wanted *w, const struct search *s, const struct stall *run) {
    if (run->kind == STALL_UNLIKELY) return "a fair run of probability 0 that makes no progress";
    if (w->eventually) return run->kind == STALL_UNSAFE ? "a run that does this" : "a fair run that does this";
    bool has_free_losses = s->system.overtakes && path_losses(run->path, run->count);
    if (!s->longer.path && has_free_losses) return "the shortest run that does this, if lost messages do not count";
    if (!s->longer.path) return "the shortest run that does this";
    if (s->longer.limit == SEARCH_TIME) return "a run that does this (it may not be the shortest; raise `seconds`)";
    if (s->longer.limit == SEARCH_MEMORY) return "a run that does this (it may not be the shortest; raise `memory`)";
    return "a run that does this (it may not be the shortest)";
}

static void say_excess_crashes(const struct wanted *w, const struct search *s, const struct stall *run,
                               struct buffer *text) {
    const struct fault_model *m = w->protocol->model;
    int allowed = model_down(m->crashes, (int)w->nodes), most = 0;
    unsigned down = 0;
    for (const struct step *step = run->path; step < run->path + run->count; step++) {
        unsigned node = 1u << s->system.nodes.places.at[step->place].node;
        if (step->input.kind == INPUT_RESTART) down &= ~node;
        if (step->input.kind == INPUT_CRASH || step->input.crash) down |= node;
        if (__builtin_popcount(down) > most) most = __builtin_popcount(down);
    }
    if (m->all_may_crash || allowed < 0 || most <= allowed) return;
    buffer_printf(text,
                  "\nthis run has %d node(s) down at a time, but the fault model allows %d; lower `crashes` to stay "
                  "within it",
                  most, allowed);
}

/* Whether a step loses a message between running nodes, or the run ends although such a message has not arrived. */
static bool loses_message(struct search *s, const struct stall *run) {
    struct nodes *n = &s->system.nodes;
    bool *open = mem_zero(n->parcels.count + 1, sizeof *open), lost = false;
    unsigned down = 0;
    for (const struct step *step = run->path; step < run->path + run->count; step++) {
        const struct reaction *r = nodes_step(n, step->place, step->input);
        const struct place *p = &n->places.at[r->to];
        if (step->input.kind == INPUT_LOSS) lost = lost || !(down >> n->parcels.at[step->input.what].from & 1);
        if (step->input.kind == INPUT_MESSAGE || step->input.kind == INPUT_LOSS) open[step->input.what] = false;
        for (uint32_t i = 0; i < r->sent_count; i++) open[parcel_in(n->sent.at[r->sent + i])] = true;
        down = (down & ~(1u << p->node)) | (unsigned)p->down << p->node;
    }
    for (size_t i = 0; i < n->parcels.count && run->kind == STALL_UNSAFE && s->system.judges.due; i++) {
        const struct parcel *p = &n->parcels.at[i];
        bool runs = !(down >> p->from & 1) && !(down >> p->to & 1);
        lost = lost || (open[i] && runs && !parcel_is_own(p));
    }
    free(open);
    return lost;
}

/* The node that a timer of the run has first overtaken; 0: the run needs no pause. */
static uint16_t paused_in(struct system *s, const struct stall *run) {
    scoped_array struct words state = {}, after = {};
    uint16_t paused = 0;
    if (system_pauses(s)) system_begin(s, &state);
    for (const struct step *step = run->path; state.count && !paused && step < run->path + run->count; step++) {
        struct action a = {s->nodes.places.at[step->place].node, step->input};
        if (a.input.kind == INPUT_TIMER && state.count > system_header(s))
            paused = system_waits_at(s, state.at[system_header(s)]);
        if (system_take(s, state.at, state.count, &a, &after)) words_set(&state, after.at, after.count);
    }
    return paused;
}

/* Adds the run to the violation, and has the simulator repeat it. False: see pass.impossible. */
static bool put_run(const struct wanted *w, struct search *s, const struct stall *stall, const struct verdicts *v,
                    json_t *root, struct buffer *text) {
    struct stall run = *stall;
    if (!run.path) {
        run.count = s->longer.count;
        run.path =
            s->longer.path ? mem_copy(s->longer.path, run.count * sizeof *run.path) : path_to_violation(s, &run.count);
        run.stem = run.unrolled = run.count;
        run.kind = STALL_UNSAFE;
    }
    if (!path_keeps_queues(&s->system.nodes, run.path, run.unrolled)) {
        free(run.path);
        return false;
    }
    buffer_printf(text, "\n%s:", run_title(w, s, &run));
    size_t from = text->size;
    json_t *steps = steps_of(s, run.path, run.count, text);
    found_measure(root, "steps", text, from);
    size_t hidden = run.count - json_array_size(steps);
    json_object_set_new(root, "steps", steps);
    eventually_say_rest(&run, hidden, text);
    if (run.kind != STALL_UNSAFE) put_int(root, "repeats_after", run.stem - hidden);
    if (w->own) own_say(w->own, text);
    if (w->own) say_excess_crashes(w, s, &run, text);
    uint16_t paused = paused_in(&s->system, &run);
    if (paused)
        buffer_printf(text,
                      "\nin this run n%u pauses, so a timer overtakes its messages; if nodes never pause, set `pause` "
                      "to false in the fault model",
                      paused);
    if (w->loses_otherwise && loses_message(s, &run))
        buffer_printf(text,
                      "\nthis run loses a message: the fault model rules out `loss`, but partitions and corruption "
                      "lose messages too; to rule these out, declare \"links\": \"reliable\"");
    if (run.kind != STALL_UNLIKELY) simulated_report(w, &s->system.nodes, &run, v, root, text);
    free(run.path);
    return true;
}

struct pass found_in_pass(const struct wanted *w, struct search *s, const struct stall *stall,
                          const struct growth *growth, double seconds) {
    scoped_buffer text = {};
    struct pass p = {verdicts_of(w, s, stall), extent_of(w, s, stall), json_object()};
    json_t *root = p.report;
    bool ended = s->end == SEARCH_COMPLETE;
    if (w->bounds.grows) grow_doubt(growth, w, p.extent.cut, &p.verdicts);
    put_text(root, "protocol", w->protocol->name);
    say_title(w, s, &text);
    p.headline = text.size;
    headline_report(&p.extent, &p.verdicts, root, &text);
    json_object_set_new(root, "layout", json_object());
    found_measure(root, "answer", &text, p.headline);
    p.details = text.size;
    if (w->bounds.grows) grow_report(growth, request_noun(w), root, &text);
    say_size(s, &text);
    advice_on_reductions(w, s, &text);
    put_figures(s, seconds, root);
    findings_report(&p.verdicts, root);
    report_append(write_findings, root, &text);
    json_t *never = !ended                  ? json_array()
                    : w->pass == PASS_FIRST ? untried_list(w, &s->system, &text)
                                            : eventually_untried(w, stall, &text);
    advice_on_size(w, s, &text);
    json_object_set_new(root, "steps", json_array());
    json_object_set_new(root, "repeats_after", json_null());
    json_object_set_new(root, "violations", json_array());
    json_object_set_new(root, "confirmed", json_null());
    json_object_set_new(root, "bug", *w->bug ? json_string(w->bug) : json_null());
    json_object_set_new(root, "never", never);
    if (w->own) warn_of_unjudged(s, root);
    if (s->end == SEARCH_VIOLATED || stall->path) {
        found_measure(root, "figures", &text, p.details);
        p.impossible = !put_run(w, s, stall, &p.verdicts, root, &text);
    }
    put_text(root, "text", buffer_text(&text));
    p.finished = ended && !w->bounds.grows && (!s->cut || verdicts_worst(&p.verdicts) == VERDICT_OK);
    p.owes = p.finished && !w->eventually && rest_leaves_debts(s);
    return p;
}

void pass_free(struct pass *f) {
    verdicts_free(&f->verdicts);
    json_decref(f->report);
}
