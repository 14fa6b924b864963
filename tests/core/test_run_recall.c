/* What a binding in another language gets from the calls that compare records of code. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/json.h"
#include "quorate.h"

#define CODE(sources, n) "{\"protocol\":{\"name\":\"P\",\"sources\":\"" sources "\"},\"settings\":{\"m:N\":\"" n "\"}}"
#define RUN "{\"hash\":\"7\",\"code\":" CODE("a", "1") "}"
#define FOUND(code, more) "{\"code\":" code more "}"
#define RESTORABLE ",\"restorable\":{\"m:N\":true}"

static void test_recall_decides_by_code_and_settings(void **unused) {
    static const struct {
        const char *found;
        bool compares, restores, caveat;
    } cases[] = {
        {FOUND(CODE("a", "1"), RESTORABLE), true, false, false},
        {FOUND(CODE("a", "2"), RESTORABLE), true, true, false},
        {FOUND(CODE("a", "2"), ""), true, false, true},
        {FOUND(CODE("b", "1"), RESTORABLE), false, false, false},
        {FOUND(CODE("b", "2"), RESTORABLE), false, false, true},
        {FOUND(CODE("a", "1"), ",\"given\":{\"properties\":true}"), true, false, false},
        {FOUND(CODE("a", "1"), ",\"given\":{\"eventually\":true}"), false, false, false},
    };
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        json_t *decision = json_loads(qrt_run_recall(RUN, cases[i].found), 0, NULL);
        json_t *run = json_loads(text_at(decision, "run"), 0, NULL);
        assert_string_equal(text_at(run, "hash"), cases[i].compares ? "7" : "0");
        assert_int_equal(has(decision, "restore"), cases[i].restores);
        assert_int_equal(has(run, "other_settings"), cases[i].caveat);
        json_decref(run);
        json_decref(decision);
    }
}

static void test_recall_names_a_difference(void **unused) {
    (void)unused;
    assert_string_equal(qrt_code_difference(CODE("a", "1"), CODE("a", "1")), "");
    assert_string_equal(qrt_code_difference(CODE("a", "1"), CODE("a", "2")), "N was 1 and is 2");
    assert_string_equal(qrt_code_difference(CODE("a", "1"), CODE("b", "2")), "the protocol has changed");
}

static void test_recall_refuses_what_is_no_object(void **unused) {
    (void)unused;
    assert_null(qrt_run_recall(NULL, "{}"));
    assert_null(qrt_code_difference("{}", "[1]"));
    assert_null(qrt_run_commands(NULL));
    assert_null(qrt_run_with_environment(RUN, "{}"));
    assert_null(qrt_run_keep_earlier(NULL, RUN));
    assert_non_null(qrt_run_recall("{\"code\":3,\"violated\":4}", "{\"code\":{\"protocol\":[5]},\"given\":6}"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recall_decides_by_code_and_settings),
        cmocka_unit_test(test_recall_names_a_difference),
        cmocka_unit_test(test_recall_refuses_what_is_no_object),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
