/* Every row and field of the table of faults is tried, so a new one needs no change here. It must count in the
 * fingerprint, and a link fault must act, count its messages, and explain why a link is bad. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "fault/faults.h"
#include "fault/verbs.h"

enum { NODES = 5, MESSAGES = 100 };

static json_t *parsed(const char *text) {
    json_t *value = json_loads(text, JSON_DECODE_ANY, NULL);
    assert_non_null(value);
    return value;
}

/* One of two valid values. */
static json_t *value_of(const struct field *f, bool second) {
    switch (f->type) {
    case FIELD_NODE:
    case FIELD_NODES:
    case FIELD_ID:
    case FIELD_END:
    case FIELD_SLOT:
    case FIELD_WHOLE:
    case FIELD_COUNT:
    case FIELD_TIMER: return json_integer(second ? 4 : 3);
    case FIELD_DELAY:
    case FIELD_SPREAD:
    case FIELD_SPAN:
    case FIELD_TIME:
    case FIELD_REAL: return json_real(second ? 1 : 0.5);
    case FIELD_LINK: return parsed(second ? "[1, 2]" : "[2, 1]");
    case FIELD_GROUPS: return parsed(second ? "[[1], [2]]" : "[[1], [3]]");
    case FIELD_SET: return parsed(second ? "[1]" : "[2]");
    case FIELD_CHOICE: return json_string(f->choices[second]);
    case FIELD_FLAG: return json_boolean(second);
    case FIELD_MESSAGE: return json_string(second ? "#1" : "#2");
    case FIELD_TEXT:
    case FIELD_KIND:
    case FIELD_MOMENT: return json_string(second ? "start" : "role");
    }
    return NULL;
}

/* The fault with the fields of `beside`, and with those required fields whose bit is set in `kept`. */
static json_t *fault_of(const struct verb *v, const char *beside, unsigned kept) {
    json_t *fault = parsed(beside);
    json_object_set_new(fault, "do", json_string(v->word));
    for (unsigned i = 0; i < VERB_TAKES_MAX && v->takes[i].field; i++)
        if (v->takes[i].required && kept >> i & 1)
            json_object_set_new(fault, v->takes[i].field->name, value_of(v->takes[i].field, true));
    return fault;
}

/* Takes the list of faults. NULL: the plan is refused. */
static struct faults *engine_of(json_t *faults) {
    struct plan plan;
    struct error e = {0};
    struct faults *f = plan_read(&plan, faults, NODES, &e) ? NULL : faults_new(&plan, 1, NODES);
    plan_free(&plan);
    json_decref(faults);
    return f;
}

static void begin_all(struct faults *f) {
    for (struct fault_action action; faults_take(f, 0, &action);) continue;
}

/* Takes the fault. A heal comes first, because times count from the next moment. 0: the plan is refused. */
static uint64_t fingerprint_of(json_t *fault) {
    struct faults *f = engine_of(json_pack("[{s:i, s:s}, o]", "at", 0, "do", "heal", fault));
    uint64_t fingerprint = f ? faults_fingerprint(f) : 0;
    faults_free(f);
    return fingerprint;
}

/* Fields need or exclude each other, so each is tried in several settings. Returns how many of them take it. */
static int compare_values(const struct verb *v, const struct field *field) {
    static const char *const settings[] = {"{\"at\": 1}", "{\"on\": \"send\"}", "{\"at\": 1, \"shape\": \"one\"}",
                                           "{\"at\": 1, \"offset\": 1}"};
    int compared = 0;
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        for (unsigned left_out = 0; left_out < 4; left_out++) {
            uint64_t seen[2];
            for (int second = 0; second < 2; second++) {
                json_t *fault = fault_of(v, settings[i], ~left_out);
                json_object_set_new(fault, field->name, value_of(field, second));
                seen[second] = fingerprint_of(fault);
            }
            if (!seen[0] || !seen[1]) continue;
            if (seen[0] == seen[1]) fail_msg("'%s' of '%s' is not in the fingerprint", field->name, v->word);
            compared++;
        }
    }
    return compared;
}

static void test_fault_table_each_field_is_in_the_fingerprint(void **state) {
    (void)state;
    for (size_t i = 0; verb_at(i); i++) {
        const struct verb *v = verb_at(i);
        for (const struct takes *t = v->takes; t < v->takes + VERB_TAKES_MAX && t->field; t++)
            if (!compare_values(v, t->field)) fail_msg("no setting takes '%s' of '%s'", t->field->name, v->word);
    }
}

static void test_fault_table_each_time_is_in_the_fingerprint(void **state) {
    (void)state;
    static const char *const timings[] = {
        "{\"at\": 1}",
        "{\"at\": 2}",
        "{\"at\": 1, \"id\": 9}",
        "{\"at\": 1, \"for\": 1}",
        "{\"at\": 1, \"for\": 2}",
        "{\"during\": [1, 4]}",
        "{\"during\": [1, 5]}",
        "{\"every\": 1}",
        "{\"every\": 2, \"start\": 1}",
        "{\"every\": 1, \"start\": 2}",
        "{\"every\": 1, \"until\": 4}",
        "{\"every\": 1, \"until\": 5}",
        "{\"every\": {\"exponential\": 1}}",
        "{\"every\": {\"exponential\": 1}, \"for\": {\"exponential\": 1}}",
        "{\"every\": {\"exponential\": 1}, \"for\": {\"exponential\": 2}}",
        "{\"on\": \"send\"}",
        "{\"on\": \"send:vote\"}",
        "{\"on\": \"send\", \"at\": 1}",
        "{\"on\": \"send\", \"until\": 4}",
        "{\"on\": \"send\", \"nth\": 2}",
        "{\"on\": \"send\", \"by\": 2}",
        "{\"on\": \"send\", \"probability\": 0.25}",
        "{\"on\": \"send\", \"for\": 1}",
        "{\"on\": \"send\", \"for\": 1, \"count\": 2}",
        "{\"on\": \"send\", \"count\": 2}",
    };
    enum { TIMINGS = sizeof timings / sizeof *timings };
    bool taken[TIMINGS] = {0};
    for (size_t i = 0; verb_at(i); i++) {
        uint64_t seen[TIMINGS];
        for (size_t k = 0; k < TIMINGS; k++) {
            json_t *fault = fault_of(verb_at(i), timings[k], ~0u);
            json_object_update_new(fault, parsed(timings[k]));
            seen[k] = fingerprint_of(fault);
            taken[k] |= seen[k] != 0;
            for (size_t other = 0; seen[k] && other < k; other++)
                if (seen[k] == seen[other])
                    fail_msg("'%s' has one fingerprint with %s and %s", verb_at(i)->word, timings[other], timings[k]);
        }
    }
    for (size_t k = 0; k < TIMINGS; k++)
        if (!taken[k]) fail_msg("no fault takes %s", timings[k]);
}

struct tally {
    uint64_t changed, dropped, unusable, late, counted; /* messages. counted: by the record of the first fault */
};

static struct tally send_messages(struct faults *f, const struct verb *v) {
    struct tally t = {0};
    for (uint64_t i = 0; i < MESSAGES; i++) {
        struct fault_fate fate;
        faults_message(f, 4, 1, i, 64, &fate);
        t.changed +=
            fate.drop || fate.copies || fate.corrupt || fate.reorder || fate.lie || fate.extra_ns || fate.wire_ns;
        t.dropped += fate.drop != 0;
        t.unusable += fate.drop || fate.corrupt;
        t.late += !fate.reorder && (fate.extra_ns || fate.wire_ns);
    }
    assert_int_equal(faults_log(f)->records.at[0].verb, v->code);
    t.counted = faults_log(f)->records.at[0].messages;
    return t;
}

/* With probability 1, on a link from n4. A loss beside it hides every effect but another drop. */
static void test_fault_table_each_link_fault_acts_and_counts(void **state) {
    (void)state;
    for (size_t i = 0; verb_at(i); i++) {
        const struct verb *v = verb_at(i);
        if (v->scope != SCOPE_LINK) continue;
        json_t *fault = fault_of(v, "{\"at\": 0}", ~0u);
        struct faults *alone = engine_of(json_pack("[O]", fault));
        json_t *loss = fault_of(verb_named("loss"), "{\"at\": 0, \"link\": [4, 1]}", ~0u);
        struct faults *lossy = engine_of(json_pack("[o, o]", fault, loss));
        begin_all(alone);
        begin_all(lossy);
        struct tally t = send_messages(alone, v);
        struct link_state link = faults_link(alone, 4, 1, 0);
        if (!v->did) fail_msg("the row of '%s' needs `did`", v->word);
        if (t.changed != MESSAGES) fail_msg("'%s' has no effect in link_act", v->word);
        if (t.counted != MESSAGES || send_messages(lossy, v).counted != t.dropped)
            fail_msg("'%s' counts its messages wrongly", v->word);
        if ((link.loss > 0) != (t.unusable > 0) || (link.delay_ns > 0) != (t.late > 0))
            fail_msg("faults_link misses what '%s' does", v->word);
        faults_free(alone);
        faults_free(lossy);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_fault_table_each_field_is_in_the_fingerprint),
        cmocka_unit_test(test_fault_table_each_time_is_in_the_fingerprint),
        cmocka_unit_test(test_fault_table_each_link_fault_acts_and_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
