/* What stale reads promise: a value that was once committed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "check/linear/committed.h"
#include "check/linear/linear.h"

/* Client 1 writes, client 2 reads: events as Jepsen has them, one a line. */
static void judge(const char *events, struct committed *c) {
    struct history h;
    struct error e = {0};
    history_init(&h);
    if (history_parse(&h, bytes_text(events), &e)) fail_msg("%s", e.text);
    committed_judge(&h, c);
    struct linear *l = linear_new(&h, &(struct linear_options){.model = LINEAR_KV});
    while (!linear_step(l, INT64_MAX)) {}
    assert_int_equal(linear_result(l)->verdict, VERDICT_OK); /* which says nothing of stale reads */
    linear_free(l);
    history_free(&h);
}

#define READ(value)                                                               \
    "{:process 2, :type :invoke, :f :get, :key \"x\", :value nil, :stale true}\n" \
    "{:process 2, :type :ok, :f :get, :key \"x\", :value " value ", :stale true}\n"
#define PUT(type, value)                                                   \
    "{:process 1, :type :invoke, :f :put, :key \"x\", :value " value "}\n" \
    "{:process 1, :type :" type ", :f :put, :key \"x\", :value " value "}\n"

static void test_once_committed(void **unused) {
    static const struct {
        const char *events;
        size_t reads, bad;
    } cases[] = {
        {PUT("ok", "\"a\"") PUT("ok", "\"b\"") READ("\"a\""), 1, SIZE_MAX}, /* old */
        /* nil is the initial value, so always allowed */
        {PUT("ok", "\"a\"") READ("nil") READ("\"a\""), 1, SIZE_MAX},
        {PUT("info", "\"a\"") READ("\"a\""), 1, SIZE_MAX},           /* perhaps */
        {PUT("fail", "\"a\"") READ("\"a\""), 1, 1},                  /* never */
        {PUT("ok", "\"a\"") READ("\"b\"") PUT("ok", "\"b\""), 1, 1}, /* not yet */
        {PUT("ok", "\"a\""), 0, SIZE_MAX},
    };
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct committed c;
        judge(cases[i].events, &c);
        assert_int_equal(c.reads, cases[i].reads);
        assert_true(c.bad == cases[i].bad);
        assert_int_equal(*c.text != 0, cases[i].bad != SIZE_MAX);
    }
}

static void test_appended(void **unused) {
    static const char appended[] = "{:process 1, :type :invoke, :f :append, :key \"x\", :value \"a\"}\n"
                                   "{:process 1, :type :ok, :f :append, :key \"x\", :value \"a\", :result \"1\"}\n"
                                   "{:process 1, :type :invoke, :f :append, :key \"x\", :value \"b\"}\n"
                                   "{:process 1, :type :ok, :f :append, :key \"x\", :value \"b\", :result \"2\"}\n";
    char events[1024];
    struct committed c;
    (void)unused;
    snprintf(events, sizeof events, "%s%s%s", appended, READ("\"ab\""), READ("\"a\""));
    judge(events, &c);
    assert_true(c.reads == 2 && c.bad == SIZE_MAX);
    snprintf(events, sizeof events, "%s%s", appended, READ("\"ac\""));
    judge(events, &c);
    assert_int_equal(c.bad, 2);
}

/* A transaction that may have committed explains a stale read of its writes, and of nothing else. */
static void test_written_by_a_transaction(void **unused) {
    static const struct {
        enum history_outcome outcome;
        const char *read;
        bool explained;
    } cases[] = {{HISTORY_OK, "a", true},      {HISTORY_UNKNOWN, "a", true},     {HISTORY_FAILED, "a", false},
                 {HISTORY_OK, "other", false}, {HISTORY_OK, "only read", false}, {HISTORY_OK, "1 2 ", true},
                 {HISTORY_OK, "1 3 ", false}};
    struct bytes actions =
        bytes_text("[[:r \"x\" \"only read\"] [:w \"y\" \"other\"] [:w \"x\" \"a\"] [:append \"x\" \"2\"]]");
    struct history_operation read = {.function = HISTORY_GET, .flags = HISTORY_STALE, .key = bytes_text("x")};
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct history h;
        struct committed c;
        history_init(&h);
        history_invoke(&h, &(struct history_operation){.function = HISTORY_TRANSACTION, .value = actions});
        history_return(&h, 0, cases[i].outcome, QRT_OK, actions, 1);
        history_return(&h, history_invoke(&h, &read), HISTORY_OK, QRT_OK, bytes_text(cases[i].read), 2);
        committed_judge(&h, &c);
        assert_int_equal(c.reads, 1);
        assert_int_equal(c.bad == SIZE_MAX, cases[i].explained);
        history_free(&h);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_once_committed), cmocka_unit_test(test_appended),
                                       cmocka_unit_test(test_written_by_a_transaction)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
