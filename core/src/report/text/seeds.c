/* The outcome of a user's test over its seeds. Each seed has checked some clusters, and has found no violation.
 *
 * The request is {"sum": the last answer or {}, "seed": its text, "checks": [reports]}. The answer is the new sum, as
 * JSON, with its "outcome". As in a campaign, something is missing only if all seeds lack it: a fault, evidence, or a
 * state of `sometimes`. Of each other kind of caveat, the sum keeps the first.
 *
 * A test has its own assertions. So if no seed has checked anything, that is only the sum's "warning". */
#include "base/json.h"
#include "check/outcome.h"
#include "fault/idle.h"
#include "report/text/report.h"

static json_t *object_at(json_t *sum, const char *name) {
    if (!json_object_get(sum, name)) json_object_set_new(sum, name, json_object());
    return json_object_get(sum, name);
}

/* A test may choose a fault's node or time by the seed, so a fault is known by the "call" that has asked for it.
 * Returns for each call whether one of its faults was idle. An impossible fault has its own caveat. */
static json_t *idle_calls(const json_t *rows) {
    json_t *calls = json_object(), *row;
    size_t i;
    json_array_foreach(rows, i, row) {
        bool idle = has(row, "fault") && !has(row, "happened") && !has(row, "impossible");
        put_bool(calls, text_at(row, "call"), idle || has(calls, text_at(row, "call")));
    }
    return calls;
}

/* The sum has the faults of each call from the first seed that made it. */
static void add_faults(json_t *sum, const json_t *rows) {
    if (!json_object_get(sum, "directives")) json_object_set_new(sum, "directives", json_array());
    json_t *kept = json_object_get(sum, "directives"), *known = idle_calls(kept), *idle = idle_calls(rows), *row;
    size_t i;
    json_array_foreach(rows, i, row) {
        if (!json_object_get(known, text_at(row, "call"))) json_array_append_new(kept, json_deep_copy(row));
    }
    json_array_foreach(kept, i, row) {
        if (!json_object_get(idle, text_at(row, "call"))) continue;
        put_int(row, "runs", whole_at(row, "runs") + 1);
        if (has(row, "impossible") || !has(idle, text_at(row, "call"))) put_bool(row, "happened", true);
    }
    json_decref(known);
    json_decref(idle);
}

/* Whether a fault of the check never happened. A nemesis has no rows, so the sum keeps its caveat. */
static bool add_idle(json_t *sum, const json_t *check) {
    size_t i;
    json_t *caveat;
    if (has(json_object_get(check, "idle"), "says")) return true;
    json_array_foreach(json_object_get(json_object_get(check, "outcome"), "caveats"), i, caveat) {
        if (!caveat_is(caveat, CAVEAT_FAULT_NEVER_HAPPENED)) continue;
        json_object_set(sum, "nemesis", caveat);
        return true;
    }
    return false;
}

static void add_caveats(json_t *sum, const json_t *check, const char *seed) {
    json_t *first = object_at(sum, "caveats"), *caveat;
    bool checked = true;
    size_t i;
    json_array_foreach(json_object_get(json_object_get(check, "outcome"), "caveats"), i, caveat) {
        const char *kind = text_at(caveat, "kind");
        if (caveat_is(caveat, CAVEAT_FAULT_NEVER_HAPPENED)) continue;
        if (caveat_is(caveat, CAVEAT_NOTHING_CHECKED) || caveat_is(caveat, CAVEAT_NO_PROPERTY)) {
            checked = false;
            json_object_set(sum, "unchecked", caveat);
        } else if (!json_object_get(first, kind)) {
            json_object_set_new(
                first, kind,
                json_pack("{s:s, s:s++}", "kind", kind, "text", text_at(caveat, "text"), "\n  first in seed ", seed));
        }
    }
    if (checked) put_bool(sum, "checked", true);
}

static void add_reached(json_t *sum, const json_t *check) {
    json_t *reached = object_at(sum, "reached"), *one;
    const char *name;
    size_t i;
    json_object_foreach(json_object_get(check, "sometimes"), name, one)
        put_int(reached, name, whole_at(reached, name) + json_integer_value(one));
    json_array_foreach(json_object_get(check, "missed"), i, one)
        put_bool(object_at(sum, "required"), text_of(one), true);
}

static void put_outcome(json_t *sum) {
    struct outcome o = {0};
    json_t *idle = idle_value(json_object_get(sum, "directives")), *one;
    const char *name;
    if (!has(sum, "all_happened")) {
        outcome_idle(&o, idle);
        if (has(sum, "nemesis")) outcome_add_caveat(&o, json_object_get(sum, "nemesis"));
    }
    json_decref(idle);
    put_text(sum, "warning", has(sum, "checked") ? "" : text_at(json_object_get(sum, "unchecked"), "text"));
    json_object_foreach(object_at(sum, "reached"), name, one) {
        if (json_integer_value(one)) continue;
        if (has(object_at(sum, "required"), name))
            outcome_caveat(&o, CAVEAT_NEVER_REACHED, "%s is in must_reach, but was never reached in this test", name);
        else
            outcome_caveat(&o, CAVEAT_NEVER_EXERCISED, "%s was never reached in this test", name);
    }
    json_object_foreach(object_at(sum, "caveats"), name, one) outcome_add_caveat(&o, one);
    outcome_put(&o, sum);
}

void write_seeds(struct sheet *s, const json_t *r) {
    json_t *sum = json_object(), *rows = json_array(), *check;
    bool idle = false;
    size_t i;
    json_object_update_new(sum, json_deep_copy(json_object_get(r, "sum")));
    json_array_foreach(json_object_get(r, "checks"), i, check) {
        json_array_extend(rows, json_object_get(check, "directives"));
        add_caveats(sum, check, text_at(r, "seed"));
        add_reached(sum, check);
        idle |= add_idle(sum, check);
    }
    if (has(r, "checks") && !idle) put_bool(sum, "all_happened", true);
    add_faults(sum, rows);
    json_decref(rows);
    put_outcome(sum);
    print_value(sum, 0, s->out);
}
