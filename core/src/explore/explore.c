/* What is to be searched, and what was found. See search.h for how. */
#include "explore/explore.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/interrupt.h"
#include "base/stopwatch.h"
#include "base/text.h"
#include "cluster/values.h"
#include "explain/explain.h"
#include "explore/search.h"

#define OPTIONS_MAX 16
#define VALUE_MAX 64
#define TOLD (KIND(BALLOT) | KIND(DECIDE) | KIND(VOTE) | KIND(ROLE) | KIND(APPEND) | KIND(TRUNCATE) | KIND(COMMIT))
#define MEMORY_DEFAULT (UINT64_C(1) << 30)

struct wanted {
    struct error *e;
    json_t *root;
    const struct protocol *protocol;
    void *options;
    uint64_t nodes, bugs;
    struct bytes proposals[EXPLORE_PROPOSALS_MAX];
    struct bounds bounds;
    uint16_t members[EXPLORE_NODES_MAX];
};

/* ---- what is wanted ---- */

/* Names those that can be explored. */
static qrt_status refuse_protocol(struct wanted *w) {
    struct buffer names = {0};
    const struct protocol *p;
    for (size_t i = 0; (p = protocol_at(i)); i++)
        if (p->untimed) buffer_printf(&names, "%s%s", names.size ? ", " : "", p->name);
    const char *known = buffer_text(&names);
    if (w->protocol)
        error_set(w->e, QRT_EUNSUPPORTED,
                  "%s cannot be explored: it has no untimed mode, which says what its state is without clocks and "
                  "random draws; run a campaign of it, or explore one of: %s",
                  w->protocol->name, known);
    else
        error_set(w->e, QRT_EINVAL, "an exploration needs the name of a protocol, one of: %s", known);
    buffer_free(&names);
    return w->e->status;
}

static qrt_status read_protocol(struct wanted *w) {
    const json_t *bug = json_object_get(w->root, "bug");
    const char *name = json_string_value(json_object_get(w->root, "protocol"));
    if (!name) return refuse_protocol(w);
    w->protocol = protocol_named(name, w->e);
    if (!w->protocol) return w->e->status;
    if (!w->protocol->untimed) return refuse_protocol(w);
    if (bug && !json_is_null(bug) && !json_is_string(bug))
        return error_set(w->e, QRT_ETYPE, "`bug` is the name of a bug; `quorate bugs` lists them");
    return protocol_bug(w->protocol, json_is_string(bug) ? json_string_value(bug) : "", &w->bugs, w->e);
}

static qrt_status read_proposals(struct wanted *w) {
    const json_t *list = json_object_get(w->root, "proposals");
    size_t count = json_array_size(list);
    if (!count && !w->protocol->untimed->symmetric) /* there, timeouts alone make things happen */
        return error_set(w->e, QRT_EINVAL,
                         "an exploration needs a list of proposals, such as [\"a\", \"b\"]: without a bound on them it "
                         "would never end");
    if (list && !json_is_array(list) && !(json_is_object(list) && !json_object_size(list))) /* Lua's empty table */
        return error_set(w->e, QRT_ETYPE, "the proposals of an exploration are a list, such as [\"a\", \"b\"]");
    if (count > EXPLORE_PROPOSALS_MAX)
        return error_set(w->e, QRT_ERANGE, "an exploration has at most %d proposals, not %zu", EXPLORE_PROPOSALS_MAX,
                         count);
    for (size_t i = 0; i < count; i++) {
        const json_t *value = json_array_get(list, i);
        if (!json_is_string(value) || json_string_length(value) > VALUE_MAX)
            return error_set(w->e, QRT_ETYPE, "a proposal of an exploration is a text of at most %d bytes", VALUE_MAX);
        w->proposals[i] = bytes_of(json_string_value(value), json_string_length(value));
    }
    w->bounds.proposals = (uint32_t)count;
    return QRT_OK;
}

static const struct {
    const char *name;
    uint64_t standard, low, high;
} numbers[] = {{"nodes", 3, 1, EXPLORE_NODES_MAX},
               {"crashes", 0, 0, BOUND_MAX},
               {"timeouts", 0, 0, BOUND_MAX},
               {"memory", MEMORY_DEFAULT, 1 << 20, UINT64_C(1) << 40},
               {"seconds", 0, 0, 1000000}};
enum { NODES, CRASHES, TIMEOUTS, MEMORY, SECONDS, NUMBERS };

static qrt_status read_bounds(struct wanted *w) {
    double got[NUMBERS];
    for (size_t i = 0; i < NUMBERS; i++) {
        const json_t *v = json_object_get(w->root, numbers[i].name);
        bool given = v && !json_is_null(v), fits = i == SECONDS ? json_is_number(v) : json_is_integer(v);
        got[i] = given ? json_number_value(v) : (double)numbers[i].standard;
        if (given && (!fits || got[i] < (double)numbers[i].low || got[i] > (double)numbers[i].high))
            return error_set(w->e, fits ? QRT_ERANGE : QRT_ETYPE,
                             "%s of an exploration must be a %snumber from %llu to %llu", numbers[i].name,
                             i == SECONDS ? "" : "whole ", (unsigned long long)numbers[i].low,
                             (unsigned long long)numbers[i].high);
    }
    w->nodes = (uint64_t)got[NODES];
    w->bounds.crashes = (uint32_t)got[CRASHES];
    w->bounds.timeouts = (uint32_t)got[TIMEOUTS];
    w->bounds.memory = (uint64_t)got[MEMORY];
    w->bounds.time_ns = (int64_t)(got[SECONDS] * 1e9);
    for (uint16_t i = 0; i < w->nodes; i++) w->members[i] = (uint16_t)(i + 1);
    return QRT_OK;
}

/* What does not go together, or would search nothing. */
static qrt_status read_timeouts(struct wanted *w) {
    const json_t *early = json_object_get(w->root, "early_timeouts");
    if (early && !json_is_boolean(early))
        return error_set(w->e, QRT_ETYPE, "early_timeouts of an exploration must be true or false");
    w->bounds.early_timeouts = json_is_true(early);
    if (w->bounds.early_timeouts && !w->protocol->model->synchrony)
        return error_set(w->e, QRT_EOPTION,
                         "early_timeouts changes nothing for %s: it assumes no bound on delays, so its timers always "
                         "fire at any time; leave the option out",
                         w->protocol->name);
    if (!w->bounds.timeouts && !w->protocol->leaderless)
        return error_set(w->e, QRT_ERANGE,
                         "nothing happens in %s without a timeout, because no node starts an election; set timeouts to "
                         "1 or more",
                         w->protocol->name);
    return QRT_OK;
}

static bool is_field(const char *name) {
    for (size_t i = 0; i < NUMBERS; i++)
        if (!strcmp(name, numbers[i].name)) return true;
    return text_lists("protocol proposals bug early_timeouts", name);
}

/* All other fields are options of the protocol, and only those that decide an outcome: the rest is about time, disks and sockets, or
 * prefers one order among many. */
static qrt_status read_options(struct wanted *w) {
    const char *name, *taken = w->protocol->untimed->options;
    json_t *value;
    qrt_option given[OPTIONS_MAX];
    char texts[OPTIONS_MAX][24];
    size_t count = 0;
    for (const qrt_option *fixed = w->protocol->untimed->fixed; fixed && fixed->name; fixed++) given[count++] = *fixed;
    json_object_foreach(w->root, name, value) {
        if (is_field(name)) continue;
        if (!text_lists(taken, name) || count == OPTIONS_MAX)
            return error_set(w->e, QRT_EOPTION,
                             "an exploration has no option '%.60s': it tries every order, without clocks, networks and "
                             "threads; it takes protocol, nodes, proposals, crashes, timeouts, early_timeouts, bug, "
                             "memory, seconds, and "
                             "of %s's options: %s",
                             name, w->protocol->name, *taken ? taken : "none");
        if (!json_is_string(value) && !json_is_integer(value) && !json_is_boolean(value))
            return error_set(w->e, QRT_ETYPE, "%s of an exploration must be a whole number, a text, true or false",
                             name);
        text_format(texts[count], sizeof texts[count], "%lld", (long long)json_integer_value(value));
        if (json_is_boolean(value))
            text_format(texts[count], sizeof texts[count], json_is_true(value) ? "true" : "false");
        given[count] = (qrt_option){name, json_is_string(value) ? json_string_value(value) : texts[count]};
        count++;
    }
    qrt_status s = option_read(&w->protocol->options, w->options, given, count, w->e);
    if (s || !w->protocol->fits) return s;
    return w->protocol->fits(w->options, (uint16_t)w->nodes, w->e);
}

static qrt_status read_wanted(struct wanted *w, struct bytes text) {
    json_error_t wrong;
    w->root = text_to_json(text.data, text.size, JSON_REJECT_DUPLICATES, &wrong);
    if (!json_is_object(w->root)) return error_set(w->e, QRT_EPARSE, "what to explore must be a JSON object");
    qrt_status s = read_protocol(w);
    if (s || (s = read_proposals(w)) || (s = read_bounds(w)) || (s = read_timeouts(w))) return s;
    w->options = mem_zero(1, w->protocol->options_size);
    return read_options(w);
}

/* ---- what was found ---- */

/* A property holds only where every order was tried. */
static json_t *properties_of(const struct search *s, struct buffer *violated) {
    struct checkers *c = judges_checkers(&s->judges, s->last_account);
    size_t count;
    const struct property *all = checkers_properties(c, &count);
    json_t *out = json_object();
    for (size_t i = 0; i < count; i++) {
        enum verdict v = all[i].verdict;
        if (v == VERDICT_OK && s->end != SEARCH_COMPLETE) v = VERDICT_UNKNOWN;
        if (v == VERDICT_VIOLATED)
            buffer_printf(violated, "%s%s is violated: %s", violated->size ? "; " : "", all[i].name, all[i].text);
        json_object_set_new(out, all[i].name, json_string(verdict_name(v)));
    }
    checkers_free(c);
    return out;
}

/* The proposal with that hash; NULL: none has it. */
static const struct bytes *proposal_of(const struct search *s, uint64_t hash) {
    for (size_t i = 0; i < s->bounds.proposals; i++)
        if (hash_bytes(s->nodes.proposals[i].data, s->nodes.proposals[i].size, 0) == hash)
            return &s->nodes.proposals[i];
    return NULL;
}

/* What a node does in a step; false: the step has said it. */
static bool say_event(const struct search *s, const qrt_event *e, char *out, size_t size) {
    const struct bytes *value = proposal_of(s, e->value);
    char ballot[40];
    if (e->kind == QRT_KIND_STATE && e->detail == QRT_TRANSACTION_PRECOMMITTED &&
        s->nodes.protocol->untimed->refused_by) {
        text_format(out, size, "n%u is precommitted", e->node);
        return true;
    }
    if (!kind_in(e->kind, TOLD)) return false;
    if (e->kind == QRT_KIND_DECIDE && value) {
        trace_print_term(ballot, sizeof ballot, e->term, true);
        text_format(out, size, "n%u decides \"%.*s\" in instance %llu, by ballot %s", e->node, (int)value->size,
                    (const char *)value->data, (unsigned long long)e->index, ballot);
        return true;
    }
    explain_event(e, out, size);
    size_t length = strlen(out);
    if (value) text_format(out + length, size - length, ": \"%.*s\"", (int)value->size, (const char *)value->data);
    return true;
}

/* The steps to the violation: [{"says", "then": [..]}], and the same as text. */
static json_t *steps_of(struct search *s, struct buffer *text) {
    size_t count = 0;
    char says[EXPLAIN_SAYS_MAX];
    json_t *out = json_array();
    struct step *path = s->end == SEARCH_VIOLATED ? search_path(s, s->last, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        json_t *then = json_array();
        buffer_printf(text, "\n%3zu. ", i + 1);
        size_t at = text->size;
        nodes_say(&s->nodes, path[i].place, path[i].input, text);
        json_array_append_new(out, json_pack("{s:o, s:o}", "says", words_value(buffer_text(text) + at), "then", then));
        for (uint32_t k = 0; k < path[i].event_count; k++) {
            if (!say_event(s, &s->nodes.events[path[i].event + k], says, sizeof says)) continue;
            buffer_printf(text, "\n       %s", says);
            json_array_append_new(then, words_value(says));
        }
    }
    free(path);
    return out;
}

/* What was tried, and how far it got. */
static void say_end(const struct wanted *w, const struct search *s, const char *violated, struct buffer *text) {
    static const char *const spent[] = {[SEARCH_MEMORY] = "the memory was used up",
                                        [SEARCH_TIME] = "the time was up",
                                        [SEARCH_INTERRUPTED] = "interrupted"};
    buffer_printf(text, "%s with %llu node%s, %u proposal%s, at most %u crash%s and %u timeout%s", w->protocol->name,
                  (unsigned long long)w->nodes, w->nodes == 1 ? "" : "s", s->bounds.proposals,
                  s->bounds.proposals == 1 ? "" : "s", s->bounds.crashes, s->bounds.crashes == 1 ? "" : "es",
                  s->bounds.timeouts, s->bounds.timeouts == 1 ? "" : "s");
    if (nodes_synchronous(&s->nodes))
        buffer_printf(text, "; timers fire %s",
                      s->bounds.early_timeouts ? "at any time" : "only when no message is under way");
    buffer_printf(text, "\n");
    if (s->end == SEARCH_COMPLETE)
        buffer_printf(text, "complete: no order of events violates a property");
    else if (s->end == SEARCH_VIOLATED)
        buffer_printf(text, "%s", violated);
    else
        buffer_printf(text, "not complete: %s; no run of up to %u steps violates a property", spent[s->end], s->depth);
    buffer_printf(text, "\n%llu states, %zu of them distinct; depth %u", (unsigned long long)s->steps + 1, s->count,
                  s->depth);
    if (s->end == SEARCH_VIOLATED) buffer_printf(text, "\nthe shortest run that does this:");
}

static void print_found(const struct wanted *w, struct search *s, double seconds, struct buffer *report) {
    struct buffer violated = {0}, text = {0};
    json_t *properties = properties_of(s, &violated);
    const char *verdict = s->end == SEARCH_COMPLETE ? "ok" : s->end == SEARCH_VIOLATED ? "violated" : "unknown";
    say_end(w, s, buffer_text(&violated), &text);
    json_t *steps = steps_of(s, &text);
    print_value(json_pack("{s:s, s:s, s:b, s:I, s:I, s:I, s:I, s:f, s:o, s:o, s:o}", "protocol", w->protocol->name,
                          "verdict", verdict, "complete", s->end == SEARCH_COMPLETE, "states", (json_int_t)s->steps + 1,
                          "distinct", (json_int_t)s->count, "depth", (json_int_t)s->depth, "memory",
                          (json_int_t)s->memory, "seconds", seconds, "properties", properties, "steps", steps, "text",
                          words_value(buffer_text(&text))),
                JSON_INDENT(1), report);
    buffer_free(&violated);
    buffer_free(&text);
}

static void run(const struct wanted *w, struct buffer *report) {
    struct search s = {.bounds = w->bounds, .node_count = (uint16_t)w->nodes};
    struct protocol_config config = {
        .members = w->members, .member_count = s.node_count, .options = w->options, .bugs = w->bugs, .untimed = true};
    struct check_config checks = {.members = w->members,
                                  .member_count = s.node_count,
                                  .fixed_members = true,
                                  .judged_by = protocol_judged_by(w->protocol, w->options)};
    int64_t since = stopwatch_ns();
    nodes_init(&s.nodes, w->protocol, &config, w->proposals);
    judges_init(&s.judges, &checks);
    interrupt_watch();
    search_run(&s);
    interrupt_leave();
    print_found(w, &s, (double)(stopwatch_ns() - since) / 1e9, report);
    search_free(&s);
}

qrt_status explore(struct bytes spec_json, struct buffer *report, struct error *e) {
    struct wanted w = {.e = e};
    qrt_status status = read_wanted(&w, spec_json);
    if (!status) run(&w, report);
    free(w.options);
    json_decref(w.root);
    return status;
}
