/* Through the public header: runs that the caller drives and judges, the nodes' holdings, and a key's distances on
 * a ring. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"

static void finish(qrt_cluster *run) {
    while (qrt_cluster_replay_run(run) == QRT_MORE) continue;
}

/* A property defined by the caller appears in the report, and in the run file after shrinking. */
static void test_a_judged_campaign(void **state) {
    (void)state;
    qrt_campaign *c;
    qrt_cluster *run;
    uint64_t done;
    assert_int_equal(qrt_campaign_new_script(&c, NULL, "{\"protocol\": \"paxos\", \"seeds\": 2, \"events\": 400}"),
                     QRT_OK);
    while (qrt_campaign_run(c, &done, NULL) == QRT_MORE) {
        assert_int_equal(qrt_campaign_next(c, &run), QRT_OK);
        assert_int_equal(qrt_campaign_enter(c, run), QRT_EINVAL); /* it is not over */
        finish(run);
        assert_int_equal(qrt_cluster_judge(run, "calm", done ? NULL : "too loud"), QRT_OK);
        assert_int_equal(qrt_campaign_enter(c, run), QRT_OK);
        assert_int_equal(qrt_campaign_enter(c, run), QRT_EINVAL); /* it counts once */
        qrt_cluster_free(&run);
    }
    assert_int_equal(qrt_campaign_next(c, &run), QRT_OK);
    assert_null(run);
    const char *report = qrt_campaign_report(c);
    assert_non_null(strstr(report, "\"calm\": 1"));
    assert_non_null(strstr(report, "too loud"));
    qrt_campaign_free(&c);
}

static void test_a_judged_run_is_shrunk(void **state) {
    (void)state;
    qrt_cluster *run, *trial;
    const char *file = qrt_campaign_run_file("{\"protocol\": \"paxos\", \"events\": 100, \"nodes\": 3}", 1);
    assert_int_equal(qrt_cluster_replay(&run, file), QRT_OK);
    finish(run);
    assert_int_equal(qrt_cluster_judge(run, "calm", NULL), QRT_OK);
    assert_int_equal(qrt_cluster_judge(run, "calm", "too loud: \xff"), QRT_OK); /* replaces the verdict */
    assert_non_null(strstr(qrt_cluster_seed_report(run), "too loud: \\\\xff")); /* escaped, not dropped */
    while (qrt_cluster_check(run, 0, 0) == QRT_MORE) continue;
    assert_non_null(strstr(qrt_cluster_report(run), "too loud"));
    for (int i = 0; i < 5; i++) {
        assert_int_equal(qrt_cluster_shrink_next(run, &trial), QRT_OK);
        assert_non_null(trial);
        finish(trial);
        assert_int_equal(qrt_cluster_judge(trial, "calm", i % 2 ? NULL : "too loud"), QRT_OK);
        assert_int_equal(qrt_cluster_shrink_enter(run, trial), QRT_OK);
        assert_int_equal(qrt_cluster_shrink_enter(run, trial), QRT_EINVAL);
        qrt_cluster_free(&trial);
    }
    assert_int_equal(qrt_cluster_shrink_next(run, &trial), QRT_OK);
    finish(trial);
    qrt_cluster_shrink(run, NULL, NULL); /* shrinks by itself, so it no longer expects this trial */
    assert_int_equal(qrt_cluster_shrink_enter(run, trial), QRT_EINVAL);
    assert_non_null(strstr(qrt_cluster_shrunk(run), "\"kept\": \"calm\""));
    assert_non_null(strstr(qrt_cluster_shrunk(run), "\"protocol\": \"paxos\""));
    qrt_cluster_free(&trial);
    qrt_cluster_free(&run);
}

static void test_what_nodes_hold(void **state) {
    (void)state;
    qrt_cluster *c;
    uint64_t ticket;
    qrt_result result;
    const uint8_t *data;
    size_t size;
    assert_int_equal(qrt_cluster_new(&c, "paxos", NULL, 0, NULL), QRT_OK);
    assert_int_equal(qrt_cluster_propose(c, 1, (const uint8_t *)"tea", 3, &ticket), QRT_OK);
    while (qrt_cluster_await(c, ticket, INT64_MAX / 2, &result) == QRT_MORE) continue;
    assert_int_equal(qrt_cluster_value(c, 1, (const uint8_t *)"1", 1, &data, &size), QRT_OK);
    assert_memory_equal(data, "tea", size);
    assert_int_equal(qrt_cluster_value(c, 1, (const uint8_t *)"7", 1, &data, &size), QRT_ENOTFOUND);
    assert_int_equal(qrt_cluster_value(c, 1, (const uint8_t *)"x", 1, &data, &size), QRT_EINVAL);
    assert_int_equal(qrt_cluster_state(c, 1, &data, &size), QRT_EUNSUPPORTED);
    assert_non_null(strstr(qrt_cluster_log(c, 1, 0, 0), "\"says\": \"tea\""));
    assert_null(qrt_cluster_log(c, 9, 0, 0));
    qrt_trace *t;
    assert_int_equal(qrt_cluster_trace(c, &t), QRT_OK);
    qrt_cluster_free(&c);
    assert_non_null(strstr(qrt_trace_ballots(t), "\"proposed\": \"tea\""));
    qrt_trace_free(&t);
}

static void test_distances(void **state) {
    (void)state;
    static const char *const nodes[] = {"a", "b", "c"};
    qrt_ring *r;
    const qrt_ring_point *points;
    size_t count;
    uint32_t slot;
    double position;
    assert_int_equal(qrt_ring_new(&r, NULL, 0), QRT_OK);
    assert_int_equal(qrt_ring_distances(r, (const uint8_t *)"k", 1, &position, &points, &count), QRT_OK);
    assert_int_equal(count, 0);
    assert_int_equal(qrt_ring_add(r, nodes, NULL, NULL, 3), QRT_OK);
    assert_int_equal(qrt_ring_distances(r, (const uint8_t *)"k", 1, &position, &points, &count), QRT_OK);
    assert_int_equal(count, 3);
    assert_true(points[0].distance < points[1].distance && points[1].distance < points[2].distance);
    assert_int_equal(qrt_ring_lookup(r, (const uint8_t *)"k", 1, &slot, NULL), QRT_OK);
    assert_int_equal(slot, points[0].slot);
    assert_int_equal(qrt_ring_points(r, &points, &count), QRT_OK);
    assert_int_equal(count, 480);
    qrt_ring_free(&r);
}

#define PAXOS "{\"protocol\": \"paxos\", \"seeds\": 5, \"events\": 400"

static uint64_t hash_of_seed(qrt_campaign *c, size_t row) {
    size_t count;
    return qrt_campaign_rows(c, &count)[row].hash;
}

static void test_the_usual_loop_ends(void **) {
    qrt_campaign *own, *usual;
    qrt_cluster *run;
    qrt_verdict verdict;
    assert_int_equal(qrt_campaign_new(&usual, PAXOS "}"), QRT_OK);
    assert_int_equal(qrt_campaign_verdict(usual, &verdict), QRT_OK);
    assert_int_equal(qrt_campaign_new_script(&own, nullptr, PAXOS "}"), QRT_OK);
    while (qrt_campaign_run(own, nullptr, nullptr) == QRT_MORE) continue;
    for (size_t row = 0; row < 5; row++) assert_int_equal(hash_of_seed(own, row), hash_of_seed(usual, row));
    assert_int_equal(qrt_campaign_next(own, &run), QRT_EINVAL); /* it would miss the caller's properties */
    qrt_campaign_free(&own);

    assert_int_equal(qrt_campaign_new_script(&own, nullptr, PAXOS "}"), QRT_OK);
    assert_int_equal(qrt_campaign_next(own, &run), QRT_OK);
    finish(run);
    assert_int_equal(qrt_campaign_enter(own, run), QRT_OK);
    assert_int_equal(qrt_campaign_run(own, nullptr, nullptr), QRT_MORE);
    assert_int_equal(qrt_campaign_run(own, nullptr, nullptr), QRT_EINVAL);
    qrt_cluster_free(&run);
    qrt_campaign_free(&own);
    qrt_campaign_free(&usual);
}

static qrt_status add_seed(qrt_campaign *whole, int seed, int nodes) {
    char spec[128];
    qrt_campaign *part;
    qrt_verdict verdict;
    snprintf(spec, sizeof spec,
             "{\"protocol\": \"paxos\", \"seeds\": 1, \"events\": 400, \"first\": %d, \"nodes\": %d}", seed, nodes);
    assert_int_equal(qrt_campaign_new(&part, spec), QRT_OK);
    assert_int_equal(qrt_campaign_verdict(part, &verdict), QRT_OK);
    qrt_status s = qrt_campaign_add(whole, qrt_campaign_part(part));
    qrt_campaign_free(&part);
    return s;
}

static void test_parts_arrive_in_any_order_and_a_repeat_must_agree(void **) {
    for (int nodes = 3; nodes <= 4; nodes++) {
        qrt_campaign *c;
        assert_int_equal(qrt_campaign_new_script(&c, nullptr, PAXOS ", \"nodes\": 3}"), QRT_OK);
        for (int seed = 1; seed <= 5; seed++) assert_non_null(strstr(qrt_campaign_task(c, false), "\"seeds\": 1"));
        assert_non_null(strstr(qrt_campaign_task(c, false), "\"task\": null"));
        assert_int_equal(qrt_campaign_add(c, "{}"), QRT_EPARSE);
        for (int seed = 5; seed >= 1; seed--) {
            assert_non_null(strstr(qrt_campaign_task(c, true), "\"done\": 0"));
            assert_int_equal(add_seed(c, seed, 3), QRT_OK);
        }
        assert_non_null(strstr(qrt_campaign_task(c, true), "\"over\": true"));
        assert_int_equal(add_seed(c, 1, nodes), nodes == 3 ? QRT_OK : QRT_ESCRIPT);
        assert_int_equal(add_seed(c, 1, 3), QRT_EPARSE);
        qrt_campaign_free(&c);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_judged_campaign),
        cmocka_unit_test(test_the_usual_loop_ends),
        cmocka_unit_test(test_parts_arrive_in_any_order_and_a_repeat_must_agree),
        cmocka_unit_test(test_a_judged_run_is_shrunk),
        cmocka_unit_test(test_what_nodes_hold),
        cmocka_unit_test(test_distances),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
