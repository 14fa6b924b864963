/* Grades of protocols of the caller's own, written here in C: what earns points, and what only looks as if it did. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"

enum ways { ANSWERS, RAISES, DECIDES, WAITS };

static uint64_t on_create(void *context, uint16_t id, const uint16_t *peers, size_t count) {
    (void)context, (void)peers, (void)count;
    return id;
}

static void on_destroy(void *context, uint64_t node) {
    (void)context, (void)node;
}

static void on_save(void *context, uint64_t node, qrt_reply *reply) {
    (void)context, (void)node, (void)reply;
}

static void on_load(void *context, uint64_t node, const uint8_t *state, size_t size, qrt_reply *reply) {
    (void)context, (void)node, (void)state, (void)size, (void)reply;
}

static void on_start(void *context, uint64_t node, qrt_ctx *x, uint8_t how, const uint8_t *stored, size_t size) {
    (void)context, (void)node, (void)x, (void)how, (void)stored, (void)size;
}

static void on_message(void *context, uint64_t node, qrt_ctx *x, uint16_t from, const uint8_t *data, size_t size) {
    (void)context, (void)node, (void)x, (void)from, (void)data, (void)size;
}

static void on_timer(void *context, uint64_t node, qrt_ctx *x, const char *name) {
    (void)context, (void)node, (void)x, (void)name;
}

static void on_propose(void *context, uint64_t node, qrt_ctx *x, uint64_t ticket, const uint8_t *value, size_t size) {
    switch (*(enum ways *)context) {
    case RAISES: qrt_ctx_raise(x, "no idea"); return;
    case WAITS: return;
    case DECIDES: qrt_ctx_decide(x, 16 * ticket + node, 0, 0, value, size); break;
    case ANSWERS: break;
    }
    qrt_ctx_answer(x, ticket, QRT_OK, 0, 0, 0, NULL, 0);
}

/* Runs all its seeds; where `calm` is asked for, its verdict is `why`. */
static qrt_campaign *graded(enum ways *way, const char *spec, const char *why) {
    qrt_script s = {"tester", NULL,    NULL,     way,        on_create, on_destroy, on_save,
                    on_load,  on_save, on_start, on_message, on_timer,  on_propose};
    qrt_campaign *c = NULL;
    qrt_cluster *run;
    assert_int_equal(qrt_campaign_new_script(&c, &s, spec), QRT_OK);
    while (qrt_campaign_run(c, NULL, NULL) == QRT_MORE) {
        assert_int_equal(qrt_campaign_next(c, &run), QRT_OK);
        while (qrt_cluster_replay_run(run) == QRT_MORE) continue;
        if (strstr(qrt_cluster_seed_report(run), "\"asks\": [\"properties\""))
            assert_int_equal(qrt_cluster_judge(run, "calm", why), QRT_OK);
        assert_int_equal(qrt_campaign_enter(c, run), QRT_OK);
        qrt_cluster_free(&run);
    }
    return c;
}

#define SPEC                                                                                                        \
    "{\"seeds\": 3, \"first\": 0, \"events\": 300, \"grade\": {\"properties\": [\"calm\"], \"points\": {\"calm\": " \
    "4}}}"

/* Without blanks and ends of lines, so that the form of the report does not count. */
static void squeeze(char *out, size_t size, const char *text) {
    size_t length = 0;
    for (; *text && length + 1 < size; text++)
        if (*text != ' ' && *text != '\n') out[length++] = *text;
    out[length] = 0;
}

static void expect(qrt_campaign *c, const char *text) {
    static char report[1 << 16], wanted[1 << 10];
    const char *grade = strstr(qrt_campaign_report(c), "\"grade\"");
    assert_non_null(grade);
    squeeze(report, sizeof report, grade);
    squeeze(wanted, sizeof wanted, text);
    if (!strstr(report, wanted)) fail_msg("there is no %s in %s", text, report);
}

/* Code that answers nothing earns nothing, whatever it promises. */
static void test_points_need_progress(void **state) {
    (void)state;
    const struct {
        enum ways way;
        const char *points, *row;
    } cases[] = {
        {ANSWERS, "\"points\": 7.0, \"of\": 11.0",
         "\"name\": \"agreement\", \"verdict\": \"unknown\", \"points\": 0.0"},
        {DECIDES, "\"points\": 10.0, \"of\": 11.0", "\"name\": \"agreement\", \"verdict\": \"ok\", \"points\": 1.0"},
        {RAISES, "\"points\": 0.0, \"of\": 11.0", "no idea"},
        {WAITS, "\"points\": 0.0, \"of\": 11.0", "no request was answered"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        enum ways way = cases[i].way;
        qrt_campaign *c = graded(&way, SPEC, NULL);
        expect(c, cases[i].points);
        expect(c, cases[i].row);
        qrt_campaign_free(&c);
    }
}

/* The report names the first seed that violates a property. With secret seeds it gives the seed's position instead. */
static void test_the_first_violation_is_named(void **state) {
    (void)state;
    enum ways way = ANSWERS;
    const char *secret = "{\"seeds\": 2, \"first\": 0, \"events\": 300, \"grade\": {\"properties\": [\"calm\"], "
                         "\"first\": 700, \"secret\": \"s\"}}";
    qrt_campaign *c = graded(&way, SPEC, "too loud");
    expect(c, "\"held\": 0, \"seeds\": 3, \"first\": 1, \"text\": \"too loud\"");
    qrt_campaign_free(&c);
    c = graded(&way, secret, "too loud");
    expect(c, "\"first\": 1, \"text\": \"too loud\"");
    qrt_campaign_free(&c);
}

static void test_what_is_misspelt_is_said(void **state) {
    (void)state;
    enum ways way = ANSWERS;
    qrt_script s = {"tester", NULL,    NULL,     &way,       on_create, on_destroy, on_save,
                    on_load,  on_save, on_start, on_message, on_timer,  on_propose};
    qrt_campaign *c = NULL;
    const struct {
        const char *grade, *says;
    } cases[] = {
        {"{\"points\": {\"agreemnt\": 1}}", "did you mean 'agreement'?; checked are agreement, "},
        {"{\"points\": {\"progress\": -1}}", "'progress'"},
        {"{\"points\": [1]}", "'points'"},
        {"{\"properties\": [\"validity\"]}", "checked already"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char spec[200];
        snprintf(spec, sizeof spec, "{\"grade\": %s}", cases[i].grade);
        assert_true(qrt_campaign_new_script(&c, &s, spec) < 0);
        if (!strstr(qrt_last_error(NULL), cases[i].says)) fail_msg("%s", qrt_last_error(NULL));
    }
    c = graded(&way, "{\"seeds\": 1, \"events\": 100, \"grade\": {\"unheard\": [\"on_mesage\"]}}", NULL);
    expect(c, "nothing calls on_mesage; did you mean 'on_message'?");
    qrt_campaign_free(&c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_points_need_progress),
        cmocka_unit_test(test_the_first_violation_is_named),
        cmocka_unit_test(test_what_is_misspelt_is_said),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
