/* See headline.h. */
#include "tools/explore/report/headline.h"

#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "check/outcome.h"

#define CUTS 13
#define SMALL_BOUNDS "they are too small for many bugs; run a campaign, or give larger bounds"
#define IMPURE_REMEDY "use timers and the node's own generator"

static const char *const spent[][2] = {[SEARCH_MEMORY] = {"the memory was used up", "; raise `memory`"},
                                       [SEARCH_TIME] = {"the time was up", "; raise `seconds`"},
                                       [SEARCH_INTERRUPTED] = {"interrupted", ""}};

struct left_out {
    char what[64];
    const char *remedy;
};

/* Returns their number. */
static size_t list_left_out(const struct extent *e, struct left_out list[CUTS]) {
    const struct {
        unsigned cut;
        const char *what; /* a format */
        uint32_t number;
        const char *remedy;
    } all[CUTS] = {
        {CUT_DEPTH, "depth %u", e->depth, "raise `depth`"},
        {CUT_CONSTRAINT, "the constraint", 0, "widen `constraint`"},
        {CUT_CAPACITY, "capacity %u", e->capacity, "raise `capacity`"},
        {CUT_TIMEOUTS, "timeouts %u", e->timeouts, "raise `timeouts`"},
        {CUT_REPEATS, "repeats %u", e->repeats, "raise `repeats`"},
        {CUT_ORDERS, "some orders of dicts", 0, "set `ordered`"},
        {CUT_POPS, "some results of set.pop()", 0, e->pop},
        {CUT_IMPURE, "some values of a clock or generator", 0, IMPURE_REMEDY},
        {CUT_DRAWS, "some outcomes of a draw", 0, "let a step draw from at most 256 outcomes"},
        {CUT_HELD, "timers that wait for endless messages", 0, "set `early_timeouts`"},
        {CUT_GROWTH_TIME, "the completed bounds", 0, "raise `seconds`"},
        {CUT_GROWTH_MEMORY, "the completed bounds", 0, "raise `memory`"},
        {CUT_LIVENESS, "the check of safety", 0, "check liveness without `grow`"},
    };
    size_t count = 0;
    for (size_t i = 0; i < CUTS; i++) {
        if (!(e->cut & all[i].cut)) continue;
        text_format(list[count].what, sizeof list[count].what, all[i].what, all[i].number);
        list[count++].remedy = all[i].remedy;
    }
    return count;
}

void extent_add(struct extent *e, const struct extent *later) {
    if (later->cut & CUT_TIMEOUTS) e->timeouts = later->timeouts;
    if (later->cut & CUT_REPEATS) e->repeats = later->repeats;
    if (later->pop) e->pop = later->pop;
    e->cut |= later->cut;
    e->floats = e->floats || later->floats;
    e->unordered = e->unordered || later->unordered;
    e->no_loss = e->no_loss || later->no_loss;
    e->no_duplicates = e->no_duplicates || later->no_duplicates;
    e->unlikely = e->unlikely || later->unlikely;
    e->late_timers = e->late_timers || later->late_timers;
    if (later->end == SEARCH_COMPLETE || e->end == SEARCH_VIOLATED) return;
    e->end = later->end;
    e->open = later->open;
}

static void say_violated(const struct verdicts *v, struct buffer *text) {
    size_t begin = text->size;
    VERDICTS_EACH(p, v) {
        if (p->verdict == VERDICT_VIOLATED)
            buffer_printf(text, "%s%s is violated: %s", text->size > begin ? "; " : "", p->name, p->text);
    }
}

static void say_spent(const struct extent *e, struct buffer *text) {
    buffer_printf(text, "not complete: %s; ", spent[e->end][0]);
    if (e->open)
        buffer_printf(text, "%s", e->open);
    else if (e->grown)
        buffer_printf(text, "no run that was tried violates a property");
    else
        buffer_printf(text, "no run of up to %u steps violates a property", e->tried);
    buffer_printf(text, "%s", spent[e->end][1]);
}

static void say_cut(const struct extent *e, const struct left_out *list, size_t count, bool unknown,
                    struct buffer *text) {
    buffer_printf(text, "%s within", unknown ? "unknown" : "ok only");
    for (size_t i = 0; i < count; i++) buffer_printf(text, "%s %s", i ? " and" : "", list[i].what);
    buffer_printf(text, ": the search left out other runs, so it is not complete; one of them may %s. To try them",
                  e->open ? "make no progress" : "violate a property");
    for (size_t i = 0; i < count; i++) buffer_printf(text, ", %s%s", i ? "and " : "", list[i].remedy);
}

static void say_unlikely(const struct extent *e, const struct left_out *list, size_t count, struct buffer *text) {
    buffer_printf(text, "unknown: " UNLIKELY_RUN);
    if (e->end != SEARCH_COMPLETE)
        buffer_printf(text, ". Not all other runs were tried: %s%s", spent[e->end][0], spent[e->end][1]);
    else if (count)
        buffer_printf(text, ". Runs beyond %s were not tried; %s", list->what, list->remedy);
}

static void say_caveats(const json_t *outcome, struct buffer *text) {
    const char *first = text_at(json_array_get(json_object_get(outcome, "caveats"), 0), "text");
    const char *reason = strstr(first, "\n  ");
    buffer_printf(text, "%s%s%s", text_at(outcome, "headline"), reason ? "; " : "", reason ? reason + 3 : "");
}

static void say_complete(const struct extent *e, const char *shown, struct buffer *text) {
    buffer_printf(text, "complete: %s", shown);
    if (e->floats) buffer_printf(text, ", if drawn floats only set the delays of timers, as they did in all samples");
    if (e->unordered) buffer_printf(text, "; " ORDER_NOT_VARIED);
    if (e->no_loss || e->no_duplicates)
        buffer_printf(text, "; liveness was checked without %s%s%s", e->no_duplicates ? "duplicates" : "",
                      e->no_loss && e->no_duplicates ? " or " : "", e->no_loss ? "message loss" : "");
    if (e->late_timers)
        buffer_printf(text, "; even the shortest timer waited for all messages%s (see `early_timeouts`)",
                      e->pauses ? " that no pause delayed" : "");
}

static struct outcome outcome_of_search(const struct extent *e, const struct verdicts *v, const struct left_out *list,
                                        size_t count) {
    struct outcome o = {.derived_for = e->derived_for, .asked = e->asked};
    if (e->end == SEARCH_VIOLATED) {
        outcome_found(&o, QRT_VERDICT_VIOLATED);
    } else if (e->end != SEARCH_COMPLETE) { /* every property that is not violated is unknown for this reason */
        outcome_caveat(&o, CAVEAT_INCOMPLETE, "model checking stopped before its end");
        if (verdicts_first(v)) outcome_found(&o, QRT_VERDICT_VIOLATED);
    } else {
        outcome_properties(&o, v);
        if (e->class_bounds && !verdicts_first(v))
            outcome_caveat(&o, CAVEAT_INCOMPLETE, "only the class's own bounds were searched\n  " SMALL_BOUNDS);
        for (size_t i = 0; i < count; i++)
            outcome_caveat(&o, CAVEAT_PARTLY_CHECKED, "runs beyond %s were left out\n  to try them, %s", list[i].what,
                           list[i].remedy);
    }
    return o;
}

void headline_report(const struct extent *e, const struct verdicts *v, json_t *report, struct buffer *text) {
    struct left_out list[CUTS];
    size_t count = list_left_out(e, list);
    const char *shown = e->shown ? e->shown : "no order of events violates a property";
    json_t *cuts = json_array();
    struct outcome o = outcome_of_search(e, v, list, count);
    if (extent_is_complete(e)) outcome_missed(&o, json_object_get(report, "missed"));
    enum verdict verdict = (enum verdict)outcome_verdict(&o);
    for (size_t i = 0; i < count; i++) json_array_append_new(cuts, json_string(list[i].what));
    outcome_put(&o, report);
    const json_t *outcome = json_object_get(report, "outcome");
    put_bool(report, "ok", has(outcome, "ok"));
    put_bool(report, "complete", extent_is_complete(e));
    json_object_set_new(report, "cut", cuts);
    if (verdict == VERDICT_VIOLATED)
        say_violated(v, text);
    else if (e->unlikely)
        say_unlikely(e, list, count, text);
    else if (e->end != SEARCH_COMPLETE)
        say_spent(e, text);
    else if (e->class_bounds)
        buffer_printf(text, "unknown: no run within the class's own bounds violates a property, but " SMALL_BOUNDS);
    else if (verdict == VERDICT_UNKNOWN && verdicts_worst(v) == VERDICT_OK)
        say_caveats(outcome, text);
    else if (e->cut & CUT_IMPURE)
        buffer_printf(text, "unknown: " IMPURE_CALL ", whose other values were not tried; " IMPURE_REMEDY);
    else if (count)
        say_cut(e, list, count, verdict == VERDICT_UNKNOWN, text);
    else if (verdict == VERDICT_UNKNOWN)
        buffer_printf(text, "unknown: every order was tried, but a property could not be checked in all of them");
    else
        say_complete(e, has(outcome, "caveats") ? text_at(outcome, "headline") : shown, text);
}

void headline_confirm(json_t *report) {
    struct outcome o = {0};
    if (!json_is_false(json_object_get(report, "confirmed"))) return;
    outcome_add_report(&o, report);
    outcome_caveat(&o, CAVEAT_NOT_CONFIRMED, "the simulator could not repeat the counterexample");
    outcome_put(&o, report);
}
