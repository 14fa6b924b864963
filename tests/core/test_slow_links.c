/* Campaigns draw slow links under load. A member catches up over them, or the seed is stuck. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "support/slow.h"
#include "tools/run/run.h"

/* Draws the first seed after *seed that has a slow link. */
static void draw_slow(struct run_spec *spec, const char *protocol, uint64_t *seed) {
    struct draw_request request = {.protocol = protocol_find(protocol), .bug = "", .events_min = 3000};
    for (spec_draw(spec, &request, ++*seed); !spec->slow_link; spec_draw(spec, &request, ++*seed)) {
        assert_true(*seed < 200);
        spec_free(spec);
    }
    assert_int_equal(spec->plan.directives.at[spec->plan.directives.count - 1].verb, FAULT_BANDWIDTH);
}

static struct run_result run_of(struct run_spec *spec) {
    struct error e = {0};
    struct runner *r = runner_new(spec, false, &e);
    if (!r) fail_msg("%s", e.text);
    runner_step(r, 0);
    struct run_result result = {0};
    result_copy(&result, &r->result);
    runner_free(r);
    return result;
}

/* Such seeds pass, and their files repeat them. */
static void test_slow_links_members_catch_up(void **unused) {
    (void)unused;
    static const char *const protocols[] = {"raft", "multi-paxos", "primary-backup"};
    for (size_t i = 0; i < 3; i++)
        for (uint64_t seed = 0, runs = 0; runs < 4; runs++) {
            struct run_spec spec, read;
            struct buffer file = {0};
            draw_slow(&spec, protocols[i], &seed);
            spec_print(&spec, 0, NULL, &file);
            assert_int_equal(spec_parse(&read, bytes_of(file.data, file.size), &(struct error){0}), QRT_OK);
            buffer_free(&file);
            struct run_result result = run_of(&spec);
            if (result.verdict != RUN_OK) fail_msg("%s, seed %d: %s", protocols[i], (int)seed, result_text(&result));
            struct run_result again = run_of(&read);
            assert_int_equal(again.hash, result.hash);
            result_free(&again);
            result_free(&result);
        }
}

/* With a window of one entry, every backup gets one entry in each round trip. Busy clients write as many. */
static void test_slow_links_a_member_that_falls_behind_is_stuck(void **unused) {
    (void)unused;
    struct run_spec spec;
    uint64_t seed = 0;
    draw_slow(&spec, "primary-backup", &seed);
    plan_free(&spec.plan);
    spec_replace(&spec, "max_in_flight", "1");
    spec_replace(&spec, "max_append_bytes", "1");
    spec.workload.think_ns = 0;
    spec.workload.value_size = 8;
    struct run_result result = run_of(&spec);
    assert_int_equal(result.verdict, RUN_STUCK);
    assert_non_null(strstr(result_text(&result), "twice what the load needs"));
    result_free(&result);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_slow_links_members_catch_up)),
        cmocka_unit_test(test_slow_links_a_member_that_falls_behind_is_stuck),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
