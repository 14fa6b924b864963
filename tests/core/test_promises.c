/* A plain campaign turns a broken internal invariant into a failing run, which replays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "protocol/shared/view.h"
#include "tools/run/run.h"

static bool stays_in_first_terms(const void *state, struct error *e) {
    struct protocol_status status;
    protocol_find("raft")->status(state, &status);
    VIEW_HOLDS(e, "fragile", 0, status.term < 2);
    return true;
}

static struct run_result result_of(struct run_spec *spec) {
    struct run_result result = {0};
    struct runner *r = runner_new(spec, false, &(struct error){0});
    assert_non_null(r);
    runner_step(r, 0);
    result_copy(&result, &r->result);
    runner_free(r);
    return result;
}

static void expect_broken(const struct protocol *p, bool outside) {
    struct run_spec spec;
    struct buffer file = {0};
    spec_draw(&spec, &(struct draw_request){.protocol = p, .bug = "", .events_min = 100, .outside = outside}, 1);
    spec_print(&spec, 0, NULL, &file);
    struct run_result first = result_of(&spec);
    const struct property *broken = verdicts_find(&first.verdicts, INTERNAL_INVARIANTS);
    assert_int_equal(first.verdict, RUN_VIOLATED);
    assert_non_null(broken);
    assert_non_null(strstr(broken->text, "status.term < 2 does not hold"));

    assert_int_equal(spec_parse(&spec, bytes_of(file.data, file.size), &(struct error){0}), QRT_OK);
    struct run_result again = result_of(&spec);
    assert_int_equal(again.hash, first.hash);
    assert_true(verdicts_violate(&again.verdicts, INTERNAL_INVARIANTS));
    result_free(&first);
    result_free(&again);
    buffer_free(&file);
}

static void test_promises_a_broken_invariant_fails_its_seed(void **unused) {
    static struct protocol fragile;
    static struct protocol_link link = {&fragile};
    (void)unused;
    fragile = *protocol_find("raft");
    fragile.name = "fragile";
    fragile.invariants = stays_in_first_terms;
    protocol_add(&link);
    expect_broken(&fragile, false);
    expect_broken(&fragile, true);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_promises_a_broken_invariant_fails_its_seed)};
    unsetenv("QUORATE_TEST_INVARIANTS"); /* it would abort the process */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
