/* See found.h. */
#include "explore/found.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "check/unjudged.h"
#include "cluster/json/values.h"
#include "explain/explain.h"
#include "explore/eventually.h"
#include "explore/own.h"
#include "explore/simulated.h"
#include "explore/untried.h"
#include "explore/verdicts.h"
#include "trace/named.h"

#define TOLD                                                                                                \
    (KIND(BALLOT) | KIND(DECIDE) | KIND(VOTE) | KIND(ROLE) | KIND(APPEND) | KIND(TRUNCATE) | KIND(COMMIT) | \
     KINDS_OF_APPLICATIONS)

/* The proposal with that hash; NULL if there is no such proposal. */
static const struct bytes *proposal_of(const struct search *s, uint64_t hash) {
    for (size_t i = 0; i < s->system.bounds.proposals; i++)
        if (hash_bytes(s->system.nodes.proposals[i].data, s->system.nodes.proposals[i].size, 0) == hash)
            return &s->system.nodes.proposals[i];
    return NULL;
}

/* Describes an event of a step. False: the event is not shown. */
static bool say_event(const struct search *s, const qrt_event *e, char *out, size_t size) {
    const struct bytes *value = proposal_of(s, e->value);
    char ballot[40];
    if (e->kind == QRT_KIND_STATE && e->detail == QRT_TRANSACTION_PRECOMMITTED &&
        s->system.nodes.protocol->untimed->refused_by) {
        text_format(out, size, "n%u is precommitted", e->node);
        return true;
    }
    if (!kind_in(e->kind, TOLD) && !trace_own_name(e, (char[NAME_TEXT_MAX]){0})) return false;
    if (e->kind == QRT_KIND_DECIDE && value && s->system.nodes.protocol->user && !e->detail) {
        text_format(out, size, "n%u decides \"%.*s\" in instance %llu", e->node, (int)value->size,
                    (const char *)value->data, (unsigned long long)e->index);
        return true;
    }
    if (e->kind == QRT_KIND_DECIDE && value && !s->system.nodes.protocol->user) {
        bool rounds = s->system.nodes.protocol->untimed->rounds;
        trace_print_term(ballot, sizeof ballot, e->term, !rounds);
        text_format(out, size, "n%u decides \"%.*s\" in instance %llu, %s %s", e->node, (int)value->size,
                    (const char *)value->data, (unsigned long long)e->index, rounds ? "in round" : "by ballot", ballot);
        return true;
    }
    explain_event(e, out, size);
    size_t length = strlen(out);
    if (value) text_format(out + length, size - length, ": \"%.*s\"", (int)value->size, (const char *)value->data);
    return true;
}

static void say_answers(struct nodes *n, const struct step *step, json_t *then, struct buffer *text) {
    const struct reaction *r = nodes_step(n, step->place, step->input);
    for (uint32_t i = 0; i < n->clients->count; i++) {
        if (!r->answers[i]) continue;
        buffer_printf(text, "\n       ");
        size_t at = text->size;
        buffer_printf(text, "n%u answers ", n->places[step->place].node);
        register_say(n->clients, i, r->answers[i], text);
        json_array_append_new(then, words_value(buffer_text(text) + at));
    }
}

/* The steps to the violation: [{"says", "then": [..]}], and the same as text. */
static json_t *steps_of(struct search *s, const struct step *path, size_t count, struct buffer *text) {
    char says[EXPLAIN_SAYS_MAX];
    json_t *out = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *then = json_array();
        buffer_printf(text, "\n%3zu. ", i + 1);
        size_t at = text->size;
        nodes_say(&s->system.nodes, path[i].place, path[i].input, text);
        struct draws draws = nodes_step(&s->system.nodes, path[i].place, path[i].input)->draws;
        if (draws.count > 1) buffer_printf(text, "; it draws outcome %u of %u", draws.drawn + 1, draws.count);
        json_array_append_new(out, json_pack("{s:o, s:o}", "says", words_value(buffer_text(text) + at), "then", then));
        for (uint32_t k = 0; k < path[i].event_count; k++) {
            if (!say_event(s, &s->system.nodes.events[path[i].event + k], says, sizeof says)) continue;
            buffer_printf(text, "\n       %s", says);
            json_array_append_new(then, words_value(says));
        }
        if (s->system.nodes.clients) say_answers(&s->system.nodes, &path[i], then, text);
    }
    return out;
}

/* Which reductions were on, and how they were used. */
static void say_reductions(const struct search *s, struct buffer *text) {
    const struct system *y = &s->system;
    bool nodes = y->symmetry.count > 1, values = y->values_alike;
    const char *symmetry = nodes && values ? "on, of nodes and values" : nodes ? "on, of nodes" : "on, of values";
    const char *order = s->pooled ? "on" : system_forgets(y) ? "on, only for ignored messages" : "not used";
    if (!s->pooled && system_pools(y)) order = "on at first, then the search began again without it";
    if (!nodes && !values) symmetry = y->bounds.symmetry ? "none found" : "off";
    buffer_printf(text, "\nsymmetry: %s%s; partial order: %s", symmetry,
                  y->symmetry.broken ? " (the nodes did not act alike)" : "", y->bounds.partial_order ? order : "off");
}

/* The bounds that cut runs off: ["depth 5", "the constraint"]. */
static json_t *cuts_of(const struct wanted *w, const struct search *s) {
    json_t *cuts = json_array();
    char depth[32], capacity[32], timeouts[32];
    text_format(timeouts, sizeof timeouts, "timeouts %u", w->goals.timeouts ? w->goals.timeouts : w->bounds.timeouts);
    text_format(depth, sizeof depth, "depth %u", s->system.bounds.depth);
    text_format(capacity, sizeof capacity, "capacity %u", s->system.bounds.capacity);
    if (s->cut & CUT_DEPTH) json_array_append_new(cuts, json_string(depth));
    if (s->cut & CUT_CONSTRAINT) json_array_append_new(cuts, json_string("the constraint"));
    if (s->cut & CUT_CAPACITY) json_array_append_new(cuts, json_string(capacity));
    if (s->cut & CUT_TIMEOUTS) json_array_append_new(cuts, json_string(timeouts));
    return cuts;
}

static void say_cut(const struct wanted *w, const struct search *s, bool unknown, struct buffer *text) {
    json_t *cuts = cuts_of(w, s);
    buffer_printf(text, "%s within", unknown ? "unknown" : "ok only");
    for (size_t i = 0; i < json_array_size(cuts); i++)
        buffer_printf(text, "%s %s", i ? " and" : "", json_string_value(json_array_get(cuts, i)));
    buffer_printf(text, ": the search cut runs off there, so it is not complete; a run that goes on may %s",
                  w->eventually ? "make no progress" : "violate a property");
    json_decref(cuts);
}

/* What was tried, and how far it got. */
static void say_end(const struct wanted *w, const struct search *s, struct verdicts *v, struct buffer *text) {
    static const char *const spent[] = {[SEARCH_MEMORY] = "the memory was used up",
                                        [SEARCH_TIME] = "the time was up",
                                        [SEARCH_INTERRUPTED] = "interrupted"};
    buffer_printf(text, "%s with %llu node%s, %u %s%s, at most %u crash%s", w->protocol->name,
                  (unsigned long long)w->nodes, w->nodes == 1 ? "" : "s", s->system.bounds.proposals,
                  w->clients ? "operation" : "proposal", s->system.bounds.proposals == 1 ? "" : "s",
                  s->system.bounds.crashes, s->system.bounds.crashes == 1 ? "" : "es");
    if (w->goals.timeouts)
        buffer_printf(text, " and the states that %u timeout%s can reach", w->goals.timeouts,
                      w->goals.timeouts == 1 ? "" : "s");
    else if (s->system.bounds.timeouts == BOUND_NONE)
        buffer_printf(text, " and any number of timeouts%s", w->fixed_coins ? "; the coins are fixed" : "");
    else
        buffer_printf(text, " and %u timeout%s", s->system.bounds.timeouts, s->system.bounds.timeouts == 1 ? "" : "s");
    if (s->system.bounds.rounds) buffer_printf(text, ", up to round %u", s->system.bounds.rounds);
    if (s->system.bounds.disk_loss) buffer_printf(text, "; one disk may be wiped or damaged");
    bool reliable = w->bounds.lossless && w->bounds.copies == 1;
    if (w->bounds.fifo || reliable)
        buffer_printf(text, "; %s%slinks%s", reliable ? "reliable " : "", w->bounds.fifo ? "FIFO " : "",
                      w->bounds.lossless && !reliable ? " without loss" : "");
    if (s->system.bounds.copies && !reliable)
        buffer_printf(text, "; at most %u duplicate%s", s->system.bounds.copies - 1,
                      s->system.bounds.copies == 2 ? "" : "s");
    if (nodes_synchronous(&s->system.nodes))
        buffer_printf(text, "; timers fire %s",
                      s->system.bounds.early_timeouts ? "at any time" : "only when no message is under way");
    if (*w->bug) buffer_printf(text, "; bug=%s", w->bug);
    buffer_printf(text, "\n");
    if (s->end == SEARCH_COMPLETE && v->unknown && !s->cut)
        buffer_printf(text, "unknown: every order was tried, but a property could not be judged in all of them");
    else if (s->end == SEARCH_COMPLETE && s->cut)
        say_cut(w, s, v->unknown, text);
    else if (s->end == SEARCH_COMPLETE)
        buffer_printf(text, "complete: %s",
                      w->eventually ? eventually_goal(w, true) : "no order of events violates a property");
    else if (s->end == SEARCH_VIOLATED)
        buffer_printf(text, "%s", buffer_text(&v->violated));
    else if (w->eventually)
        buffer_printf(text, "not complete: %s; %s", spent[s->end], eventually_goal(w, false));
    else
        buffer_printf(text, "not complete: %s; no run of up to %u steps violates a property", spent[s->end], s->depth);
    buffer_printf(text, "\n%llu states, %zu of them distinct; depth %u", (unsigned long long)s->steps + 1, s->count,
                  s->depth);
    buffer_printf(text, "; probability of a collision: %.0e", seen_collision(s->count));
    say_reductions(s, text);
}

static void add_linearizability(struct register_clients *c, struct verdicts *v) {
    verdicts_add(v, (struct finding){"linearizability", .judged = c->judged_count, .unit = "different outcome",
                                     .violated = c->why.size ? buffer_text(&c->why) : NULL});
}

static void warn_of_unjudged(const struct search *s, json_t *root, struct buffer *text) {
    struct checkers *c = judges_checkers(&s->system.judges, s->last_account);
    uint64_t kinds = 0;
    for (size_t i = 0; i < s->system.nodes.event_count; i++)
        kinds |= UINT64_C(1) << s->system.nodes.events[i].kind % 64;
    unjudged_warn(checkers_unjudged(c, kinds), root);
    checkers_free(c);
    if (protocol_specification(s->system.nodes.protocol)) return; /* passes_join prints all warnings */
    const json_t *warnings = json_object_get(root, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++)
        buffer_printf(text, "\n%s", json_string_value(json_array_get(warnings, i)));
}

void found_print(const struct wanted *w, struct search *s, const struct stall *stall, double seconds,
                 struct buffer *report) {
    struct buffer text = {0};
    struct verdicts v;
    verdicts_init(&v, s->end == SEARCH_COMPLETE);
    if (!w->eventually) verdicts_add_checkers(&v, &s->system.judges, s->last_account);
    if (w->own && w->eventually == w->second) own_verdicts(w->own, stall->cut_unmet, &v);
    eventually_verdicts(w, s, stall, &v);
    if (!w->eventually && w->clients) add_linearizability(w->clients, &v);
    const char *verdict = s->end == SEARCH_VIOLATED ? "violated" : v.unknown || !v.complete ? "unknown" : "ok";
    say_end(w, s, &v, &text);
    verdicts_say(&v, &text);
    json_t *never = !v.complete ? json_array()
                    : w->second ? eventually_untried(w, stall, &text)
                                : untried_list(w, &s->system, &text);
    if (s->end == SEARCH_VIOLATED)
        buffer_printf(&text, "\n%s run that does this:",
                      !w->eventually                ? "the shortest"
                      : stall->kind == STALL_UNSAFE ? "a"
                                                    : "a fair");
    size_t count = stall->count;
    struct step *path = s->end == SEARCH_VIOLATED && !stall->path ? search_path(s, s->last, &count) : stall->path;
    json_t *steps = steps_of(s, path, count, &text);
    if (stall->path) eventually_say_rest(stall, &text);
    json_t *root =
        json_pack("{s:s, s:s, s:b, s:I, s:I, s:I, s:I, s:I, s:f, s:f, s:o, s:o, s:o, s:[], s:n}", "protocol",
                  w->protocol->name, "verdict", verdict, "complete", s->end == SEARCH_COMPLETE && !s->cut, "states",
                  (json_int_t)s->steps + 1, "distinct", (json_int_t)s->count, "depth", (json_int_t)s->depth, "memory",
                  (json_int_t)s->memory, "kept", (json_int_t)s->kept, "collision", seen_collision(s->count), "seconds",
                  seconds, "properties", v.properties, "steps", steps, "repeats_after",
                  stall->path && stall->kind != STALL_UNSAFE ? json_integer((json_int_t)stall->stem) : json_null(),
                  "violations", "confirmed");
    json_object_set_new(root, "ok", json_boolean(!strcmp(verdict, "ok")));
    json_object_set_new(root, "evidence", v.evidence);
    json_object_set_new(root, "judged", v.judged);
    json_object_set_new(root, "bug", *w->bug ? json_string(w->bug) : json_null());
    json_object_set_new(root, "never", never);
    json_object_set_new(root, "cut", cuts_of(w, s));
    if (w->own) warn_of_unjudged(s, root, &text);
    if (w->own) own_say(w->own, &text);
    if (s->end == SEARCH_VIOLATED)
        simulated_report(w, &s->system.nodes, path, stall->path ? stall->unrolled : count, stall->kind, root, &text);
    json_object_set_new(root, "text", words_value(buffer_text(&text)));
    print_value(root, JSON_INDENT(1), report);
    free(path);
    buffer_free(&v.violated);
    buffer_free(&text);
}
