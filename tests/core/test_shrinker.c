/* A failing run made small: it fails in the same way, under fewer faults, and is a file that replays; the ABI does the
 * same in slices. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "protocol/protocol.h"
#include "quorate.h"
#include "support/campaigns.h"
#include "support/slow.h"
#include "tools/shrink/shrink.h"
#include "tools/shrink/simplify.h"

static struct runner *run_of(struct run_spec *spec) {
    struct error e = {0};
    struct runner *r = runner_new(spec, true, &e);
    if (!r) fail_msg("%s", e.text);
    runner_step(r, 0);
    return r;
}

/* Runs the first failing seed of a mistake. The caller frees it. */
static struct runner *failing_run(const char *bug, uint64_t *seed) {
    struct draw_request request = {protocol_find("raft"), 0, bug, NULL, 10000};
    for (*seed = 1; *seed <= 40; ++*seed) {
        struct run_spec spec;
        spec_draw(&spec, &request, *seed);
        struct runner *r = run_of(&spec);
        if (r->result.verdict == RUN_VIOLATED) return r;
        runner_free(r);
    }
    fail_msg("%s: no seed of 40 fails", bug);
    return NULL;
}

static void test_shrinker_keeps_the_failure_and_drops_faults(void **state) {
    (void)state;
    static const char *const bugs[] = {"vote-before-sync", "step-down-clears-vote", "late-heartbeat-truncates"};
    for (size_t i = 0; i < SIZED(1, sizeof bugs / sizeof *bugs); i++) {
        struct error e = {0};
        uint64_t seed;
        struct runner *first = failing_run(bugs[i], &seed);
        struct shrinker *s = shrinker_new(first, NULL, &e);
        assert_non_null(s);
        assert_true(shrinker_step(s, 0));
        assert_int_equal(e.status, QRT_OK);
        struct buffer file = {0};
        struct run_spec small;
        shrinker_print(s, &file);
        if (spec_parse(&small, bytes_of(file.data, file.size), &e)) fail_msg("%s", e.text);
        assert_true(small.plan.directives.count < first->spec.plan.directives.count);
        assert_int_equal(small.plan.directives.count, shrinker_directives(s));
        uint64_t hash = small.hash;
        struct runner *again = run_of(&small);
        assert_int_equal(again->result.verdict, RUN_VIOLATED);
        assert_true(verdicts_violate(&again->result.verdicts, shrinker_kept(s)));
        assert_true(verdicts_violate(&first->result.verdicts, shrinker_kept(s)));
        assert_true(again->result.hash == hash);
        print_message("    %s, seed %d: %zu directives, then %zu, in %u runs\n", bugs[i], (int)seed,
                      first->spec.plan.directives.count, shrinker_directives(s), shrinker_tries(s));
        runner_free(again);
        runner_free(first);
        shrinker_free(s);
        buffer_free(&file);
    }
}

/* The shrunk plan is minimal: without any one directive, the property holds, or is violated later. */
static void test_shrinker_ends_at_a_plan_that_needs_all_it_has(void **state) {
    (void)state;
    struct error e = {0};
    uint64_t seed;
    struct runner *first = failing_run("vote-before-sync", &seed);
    struct shrinker *s = shrinker_new(first, NULL, &e);
    struct buffer file = {0};
    struct run_spec small;
    assert_true(shrinker_step(s, 0));
    shrinker_print(s, &file);
    if (spec_parse(&small, bytes_of(file.data, file.size), &e)) fail_msg("%s", e.text);
    struct runner *least = run_of(&small);
    uint64_t events = run_events_until(least, shrinker_kept(s));
    runner_free(least);
    for (size_t without = 0; without < shrinker_directives(s); without++) {
        struct run_spec spec;
        assert_int_equal(spec_parse(&spec, bytes_of(file.data, file.size), &e), QRT_OK);
        struct directive *at = spec.plan.directives.at + without;
        memmove(at, at + 1, (--spec.plan.directives.count - without) * sizeof *at);
        struct runner *r = run_of(&spec);
        assert_false(verdicts_violate(&r->result.verdicts, shrinker_kept(s)) &&
                     run_events_until(r, shrinker_kept(s)) <= events);
        runner_free(r);
    }
    runner_free(first);
    shrinker_free(s);
    buffer_free(&file);
}

static uint64_t failing_seed_with_spares(const struct draw_request *request) {
    for (uint64_t seed = 1;; seed++) {
        struct run_spec spec;
        assert_true(seed < 500);
        spec_draw(&spec, request, seed);
        bool has_spares = spec.spares > 0;
        struct runner *r = run_of(&spec);
        bool fails = runner_violated(r);
        runner_free(r);
        if (has_spares && fails) return seed;
    }
}

/* Spares that the plan uses are not dropped as an option without effect: after any move, the run's file is valid. The
 * long form also shrinks the run. */
static void test_shrinker_keeps_the_nodes_of_the_plan(void **state) {
    (void)state;
    struct draw_request request = {
        .protocol = protocol_find("raft"), .bug = "snapshot-without-config", .events_min = 10000};
    struct run_spec spec, small;
    struct error e = {0};
    struct buffer file = {0};
    uint64_t seed = failing_seed_with_spares(&request);
    for (size_t move = 0, moves = 1; move < moves; move++) {
        spec_draw(&spec, &request, seed);
        assert_true(spec.spares > 0);
        moves = simplify_moves(&spec);
        if (simplify(&spec, move)) {
            spec_print(&spec, 0, NULL, &file);
            if (spec_parse(&small, bytes_of(file.data, file.size), &e)) fail_msg("move %zu: %s", move, e.text);
            spec_free(&small);
            buffer_free(&file);
        }
        spec_free(&spec);
    }
    if (!LONG_FORM) return;
    spec_draw(&spec, &request, seed);
    struct runner *r = run_of(&spec);
    struct shrinker *s = shrinker_new(r, NULL, &e);
    assert_true(s && shrinker_step(s, 0));
    shrinker_print(s, &file);
    if (spec_parse(&small, bytes_of(file.data, file.size), &e)) fail_msg("%s", e.text);
    spec_free(&small);
    buffer_free(&file);
    shrinker_free(s);
    runner_free(r);
}

/* The shrinker keeps the property that a mistake is known for, if the run violates it, and otherwise the first violated
 * one. The caller can ask for another. */
static void test_shrinker_keeps_the_harm(void **state) {
    (void)state;
    struct error e = {0};
    static const char *const known[][3] = {{"raft", "step-down-clears-vote", "election-safety"},
                                           {"raft", "late-heartbeat-truncates", "committed-never-truncated"},
                                           {"paxos", "one-ballot-variable", "agreement"},
                                           {"2pc", "refuse-after-yes", "atomicity"},
                                           {"primary-backup", "unclean-switch-over", "no-acknowledged-write-lost"}};
    for (size_t i = 0; i < sizeof known / sizeof *known; i += SIZED(3, 1)) {
        struct draw_request request = {protocol_find(known[i][0]), 0, known[i][1], NULL, 10000};
        for (uint64_t seed = 1, found = 0; found < (LONG_FORM ? 2u : 1u); seed++) {
            struct run_spec spec;
            spec_draw(&spec, &request, seed);
            struct runner *r = run_of(&spec);
            if (verdicts_violate(&r->result.verdicts, known[i][2])) {
                struct shrinker *s = shrinker_new(r, NULL, &e);
                assert_string_equal(shrinker_kept(s), known[i][2]);
                uint64_t before = run_events_until(r, known[i][2]);
                assert_true(shrinker_step(s, 0));
                /* After the healing, chance decides when it comes, and fewer faults count for more. */
                bool simpler = before > r->spec.events_min && shrinker_directives(s) < r->spec.plan.directives.count;
                assert_true(shrinker_events(s) <= before || simpler);
                shrinker_free(s);
                found++;
            } else if (r->result.verdict == RUN_VIOLATED) {
                struct shrinker *s = shrinker_new(r, NULL, &e);
                assert_string_equal(shrinker_kept(s), verdicts_first(&r->result.verdicts)->name);
                shrinker_free(s);
                assert_null(shrinker_new(r, known[i][2], &e));
                assert_non_null(strstr(e.text, "the run does not violate"));
            }
            runner_free(r);
        }
    }
}

/* Without most of its faults, this run fails only in the test of progress, which began after 10,000 events. */
static void test_shrinker_heals_sooner(void **state) {
    (void)state;
    struct run_spec spec;
    spec_draw(&spec, &(struct draw_request){protocol_find("paxos"), 0, "one-ballot-variable", NULL, 10000}, 9);
    struct runner *r = run_of(&spec);
    struct shrinker *s = shrinker_new(r, "agreement", NULL);
    assert_true(s && shrinker_step(s, 0));
    assert_in_range(shrinker_events(s), 1, 5000);
    shrinker_free(s);
    runner_free(r);
}

static void test_shrinker_refuses_a_run_that_does_not_fail(void **state) {
    (void)state;
    struct draw_request request = {protocol_find("raft"), 3, "", NULL, 3000};
    struct run_spec spec;
    struct error e = {0};
    spec_draw(&spec, &request, 1);
    struct runner *r = runner_new(&spec, false, &e);
    assert_null(shrinker_new(r, NULL, &e));
    assert_non_null(strstr(e.text, "not over"));
    runner_step(r, 0);
    assert_int_equal(r->result.verdict, RUN_OK);
    assert_null(shrinker_new(r, NULL, &e));
    assert_non_null(strstr(e.text, "violates nothing"));
    runner_free(r);
}

static char *file_of(qrt_cluster *c) {
    const char *text = qrt_cluster_shrunk(c);
    assert_non_null(text);
    return strdup(text);
}

/* Across the ABI, shrinking in the shortest slices and in one call gives the same file. */
static void test_shrinker_in_slices_finds_the_same(void **state) {
    (void)state;
    char *files[2] = {NULL, NULL};
    uint64_t seed, tries = 0, directives = 0;
    runner_free(failing_run("vote-before-sync", &seed));
    for (int i = 0; i < 2; i++) {
        qrt_cluster *c;
        qrt_status status;
        const char *text = qrt_campaign_run_file("{\"bug\": \"vote-before-sync\"}", seed);
        assert_int_equal(qrt_cluster_replay(&c, text), QRT_OK);
        assert_null(qrt_cluster_shrunk(c));
        assert_int_equal(qrt_cluster_shrink(c, NULL, NULL), QRT_EINVAL); /* its run is not over */
        while (qrt_cluster_replay_run(c) == QRT_MORE) continue;
        assert_int_equal(qrt_slice(c, i ? 0 : INT64_C(60000000000)), QRT_OK);
        while ((status = qrt_cluster_shrink(c, &tries, &directives)) == QRT_MORE) continue;
        assert_int_equal(status, QRT_OK);
        assert_true(tries > directives && directives > 0);
        assert_int_equal(qrt_cluster_shrink(c, &tries, &directives), QRT_OK);
        files[i] = file_of(c);
        qrt_cluster_free(&c);
    }
    assert_string_equal(files[0], files[1]);
    free(files[0]);
    free(files[1]);
}

static void test_shrinker_is_for_replays(void **state) {
    (void)state;
    qrt_cluster *c;
    assert_int_equal(qrt_cluster_new(&c, "raft", NULL, 0, NULL), QRT_OK);
    assert_int_equal(qrt_cluster_shrink(c, NULL, NULL), QRT_EUNSUPPORTED);
    assert_null(qrt_cluster_shrunk(c));
    assert_int_equal(qrt_cluster_shrink_stop(c), QRT_EUNSUPPORTED);
    assert_null(qrt_cluster_shrink_progress(c));
    qrt_cluster_free(&c);
}

static void test_shrinker_stops_with_a_failing_run(void **state) {
    (void)state;
    qrt_cluster *c;
    uint64_t seed, tries = 0;
    runner_free(failing_run("vote-before-sync", &seed));
    assert_int_equal(qrt_cluster_replay(&c, qrt_campaign_run_file("{\"bug\": \"vote-before-sync\"}", seed)), QRT_OK);
    while (qrt_cluster_replay_run(c) == QRT_MORE) continue;
    assert_int_equal(qrt_cluster_shrink_stop(c), QRT_OK);
    while (qrt_cluster_shrink(c, &tries, NULL) == QRT_MORE) continue;
    assert_true(tries <= 2);
    assert_non_null(strstr(qrt_cluster_shrink_progress(c), "shrinking: "));
    assert_non_null(strstr(qrt_cluster_shrunk(c), "\"kept\": \""));
    qrt_cluster_free(&c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_shrinker_keeps_the_failure_and_drops_faults)),
        slow(cmocka_unit_test(test_shrinker_ends_at_a_plan_that_needs_all_it_has)),
        slow(cmocka_unit_test(test_shrinker_keeps_the_nodes_of_the_plan)),
        slow(cmocka_unit_test(test_shrinker_keeps_the_harm)),
        slow(cmocka_unit_test(test_shrinker_heals_sooner)),
        cmocka_unit_test(test_shrinker_refuses_a_run_that_does_not_fail),
        slow(cmocka_unit_test(test_shrinker_in_slices_finds_the_same)),
        slow(cmocka_unit_test(test_shrinker_stops_with_a_failing_run)),
        cmocka_unit_test(test_shrinker_is_for_replays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
