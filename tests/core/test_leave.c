/* When a node by hand that was told to stop may end (deploy/leave.h). The times are arguments: no clock is read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "deploy/leave.h"

#define MS INT64_C(1000000)

static const struct leave_facts leads = {.up = true, .leads = true, .has_leader = true};
static const struct leave_facts transfers = {.up = true, .leads = true, .has_leader = true, .changing = true};
static const struct leave_facts elects = {.up = true};
static const struct leave_facts follows = {.up = true, .has_leader = true, .last = 9, .applied = 9};

/* A leader that was told to stop at time 0. */
static struct leave begun(void) {
    struct leave v = {0};
    assert_int_equal(leave_next(&v, &leads, 0), LEAVE_TRANSFERS);
    assert_int_equal(leave_next(&v, &transfers, 20 * MS), LEAVE_STAYS);
    return v;
}

/* Only a leader has something to wait for. */
static void test_leave_others_end_at_once(void **state) {
    (void)state;
    assert_int_equal(leave_next(&(struct leave){0}, &follows, 0), LEAVE_ENDS);
    assert_int_equal(leave_next(&(struct leave){0}, &elects, 0), LEAVE_ENDS);
}

/* The old leader votes for its successor, and answers the clients whose entries it has appended. */
static void test_leave_after_the_last_own_entry(void **state) {
    (void)state;
    struct leave v = begun();
    struct leave_facts f = follows;
    assert_int_equal(leave_next(&v, &elects, 40 * MS), LEAVE_STAYS);
    f.applied = 8;
    assert_int_equal(leave_next(&v, &f, 60 * MS), LEAVE_STAYS);
    f.last = 20;
    f.applied = 9;
    assert_int_equal(leave_next(&v, &f, 80 * MS), LEAVE_ENDS);
}

/* After a failed transfer the leader takes proposals for a while, and then tries again. */
static void test_leave_serves_on_after_a_failed_transfer(void **state) {
    (void)state;
    struct leave v = begun();
    for (int64_t failed = 150 * MS; failed < 1500 * MS; failed += 500 * MS) {
        assert_int_equal(leave_next(&v, &leads, failed), LEAVE_STAYS);
        assert_int_equal(leave_next(&v, &leads, failed + LEAVE_SERVES_NS - 1), LEAVE_STAYS);
        assert_int_equal(leave_next(&v, &leads, failed + LEAVE_SERVES_NS), LEAVE_TRANSFERS);
        assert_int_equal(leave_next(&v, &transfers, failed + LEAVE_SERVES_NS + 20 * MS), LEAVE_STAYS);
    }
    assert_int_equal(leave_next(&v, &follows, 1600 * MS), LEAVE_ENDS);
}

/* A stop never waits for ever, nor for nodes that are not there. */
static void test_leave_ends_in_any_case(void **state) {
    (void)state;
    const struct leave_facts *all[] = {&leads, &transfers, &elects};
    for (size_t i = 0; i < 3; i++) {
        struct leave v = begun(), same = v;
        struct leave_facts alone = *all[i];
        alone.alone = true;
        assert_int_equal(leave_next(&v, all[i], LEAVE_NS - 1), LEAVE_STAYS);
        assert_int_equal(leave_next(&v, all[i], LEAVE_NS), LEAVE_ENDS);
        assert_int_equal(leave_next(&same, &alone, 40 * MS), alone.changing ? LEAVE_STAYS : LEAVE_ENDS);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_leave_others_end_at_once),
        cmocka_unit_test(test_leave_after_the_last_own_entry),
        cmocka_unit_test(test_leave_serves_on_after_a_failed_transfer),
        cmocka_unit_test(test_leave_ends_in_any_case),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
