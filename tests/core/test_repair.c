/* A cluster that repairs itself: only by a majority's decision, with the reason in log and trace, and not endlessly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "support/scenario.h"

static uint64_t repairs(struct cluster *c, uint16_t node) {
    return scenario_events(c, node, QRT_KIND_REPAIR, QRT_REPAIR_RESTART);
}

static void test_whoever_crashed_is_started_again(void **state) {
    (void)state;
    static const char *const protocols[] = {"raft", "multi-paxos", "primary-backup"};
    for (size_t i = 0; i < sizeof protocols / sizeof *protocols; i++) {
        struct cluster *c = scenario_new_of(protocols[i], "nodes=5 seed=7 repair=restart");
        struct error e = {0};
        uint16_t leader = scenario_leader(c), other = (uint16_t)(leader % 5 + 1);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", leader);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", other);
        scenario_run(c, 2 * SECOND);
        assert_true(scenario_node(c, leader).up && scenario_node(c, other).up);
        assert_int_equal(repairs(c, leader), 1);
        assert_int_equal(repairs(c, other), 1);
        const char *log = report_log(c, scenario_leader(c), 0, 0, &e);
        char says[64];
        snprintf(says, sizeof says, "restart n%u: n", leader);
        if (!log || !strstr(log, says) || !strstr(log, "suspect it")) fail_msg("%s: %s", protocols[i], log);
        scenario_expect_sound(c, protocols[i]);
        cluster_free(c);
    }
}

/* The event names the node that decided the repair, and the nodes that suspected the target. */
static void test_the_trace_has_the_reason(void **state) {
    (void)state;
    struct cluster *c = scenario_new("nodes=5 seed=7 repair=restart");
    uint16_t leader = scenario_leader(c);
    const struct trace *t = scenario_trace(c);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", leader % 5 + 1);
    scenario_run(c, SECOND);
    for (uint64_t i = 0; i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        if (e->kind != QRT_KIND_REPAIR) continue;
        assert_int_equal(e->node, leader % 5 + 1);
        assert_int_equal(e->peer, leader);
        assert_int_equal(e->index, 2);
        assert_int_equal(e->link, 31 & ~(1u << (e->node - 1)));
        cluster_free(c);
        return;
    }
    fail_msg("no repair in the trace");
}

static void test_a_minority_repairs_nothing(void **state) {
    (void)state;
    struct cluster *c = scenario_new("nodes=5 seed=7 repair=restart");
    scenario_leader(c);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": \"majority\"}");
    scenario_run(c, 5 * SECOND);
    for (uint16_t i = 1; i <= 5; i++) assert_int_equal(repairs(c, i), 0);
    cluster_free(c);
}

/* A suspected node whose process still runs gets one second. After that it counts as hung or cut off, and is
 * restarted. */
static void test_who_runs_is_waited_for(void **state) {
    (void)state;
    struct cluster *c = scenario_new("nodes=5 seed=7 repair=restart");
    uint16_t other = (uint16_t)(scenario_leader(c) % 5 + 1);
    scenario_fault(c, "{\"do\": \"pause\", \"node\": %u, \"for\": 0.7}", other);
    scenario_run(c, 2 * SECOND);
    assert_int_equal(repairs(c, other), 0);
    scenario_fault(c, "{\"do\": \"pause\", \"node\": %u}", other);
    scenario_run(c, 2 * SECOND);
    assert_int_equal(repairs(c, other), 1);
    assert_true(scenario_node(c, other).up && !scenario_node(c, other).paused);
    scenario_expect_sound(c, "a node that stood still");
    cluster_free(c);
}

/* The node crashes as soon as it is back. Without penalties it would be restarted some hundred times. */
static void test_who_fails_again_and_again_is_left_alone(void **state) {
    (void)state;
    struct cluster *c = scenario_new("nodes=5 seed=7 repair=restart repair_half_life=10s");
    uint16_t other = (uint16_t)(scenario_leader(c) % 5 + 1);
    scenario_fault(c, "{\"every\": 0.3, \"do\": \"crash\", \"node\": %u}", other);
    scenario_run(c, 20 * SECOND);
    assert_int_equal(repairs(c, other), 4);
    scenario_run(c, 20 * SECOND);
    assert_in_range(repairs(c, other), 5, 8);
    cluster_free(c);
}

/* The repairs in the leader's log, in order. */
static const char *log_of(struct cluster *c) {
    struct error e = {0};
    const char *log = report_log(c, scenario_leader(c), 0, 0, &e);
    if (!log) fail_msg("%s", e.text);
    return log;
}

static void expect_voters(struct cluster *c, const char *nodes) {
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        const char *part = cluster_part(c, i);
        if ((strchr(nodes, '0' + i) != NULL) != !strcmp(part, "voter"))
            fail_msg("n%u is '%s', not as in %s", i, part, nodes);
    }
}

/* The spare that comes first is lost as well, before it votes: the next one takes its place. */
static void test_who_is_gone_for_good_is_replaced(void **state) {
    (void)state;
    struct cluster *c = scenario_new("nodes=3 spares=3 seed=7 repair=replace");
    uint16_t gone = (uint16_t)(scenario_leader(c) % 3 + 1);
    scenario_load(c, "{\"clients\": 2, \"operations\": 0}");
    scenario_run(c, SECOND);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": %u, \"disk\": \"gone\"}", gone);
    while (c->config.options.nodes < 4) {
        scenario_run(c, MS);
        cluster_look(c);
    }
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 4, \"disk\": \"gone\"}");
    scenario_run(c, 5 * SECOND);
    cluster_look(c);
    char voters[4] = {(char)('0' + gone % 3 + 1), (char)('0' + (gone + 1) % 3 + 1), '5', 0};
    expect_voters(c, voters);
    assert_int_equal(scenario_events(c, gone, QRT_KIND_REPAIR, QRT_REPAIR_REPLACE), 1);
    assert_non_null(strstr(scenario_node(c, gone).why_down, "its host is lost"));
    assert_non_null(strstr(log_of(c), "and restarts did not help"));
    cluster_load_stop(c);
    scenario_run(c, 2 * SECOND);
    scenario_expect_sound(c, "a node that was replaced");
    cluster_free(c);
}

static void test_a_leader_that_is_slow_hands_on(void **state) {
    (void)state;
    struct cluster *c = scenario_new("nodes=5 seed=7 repair=hand-over");
    uint16_t old = scenario_leader(c);
    scenario_run(c, SECOND);
    scenario_fault(c, "{\"do\": \"slow\", \"node\": %u, \"delay\": \"40ms\"}", old);
    scenario_run(c, 2 * SECOND);
    assert_int_not_equal(scenario_leader(c), old);
    assert_int_equal(scenario_events(c, old, QRT_KIND_REPAIR, QRT_REPAIR_HAND_OVER), 1);
    assert_non_null(strstr(log_of(c), "is slow: heartbeats arrive"));
    cluster_free(c);
}

/* The run returns when a repair needs the user's advice, and goes on whether or not the user answers. */
static void test_a_user_is_asked(void **state) {
    (void)state;
    struct cluster *c = scenario_new("nodes=5 seed=7 repair=ask");
    struct error e = {0};
    uint16_t other = (uint16_t)(scenario_leader(c) % 5 + 1);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", other);
    int64_t until = scenario_now(c) + 5 * SECOND;
    assert_int_equal(cluster_run(c, until, NULL, 600 * SECOND, &e), QRT_MORE);
    assert_non_null(strstr(report_question(c, &e), "suspect it"));
    assert_int_equal(cluster_advise(c, other, "replace", &e), QRT_EFULL);
    assert_non_null(strstr(e.text, "of 5 places for nodes 5 are in use"));
    assert_int_equal(cluster_advise(c, other, "hand-over", &e), QRT_EINVAL);
    assert_int_equal(cluster_advise(c, other, "none", &e), QRT_OK);
    assert_int_equal(cluster_advise(c, other, "restart", &e), QRT_ENOTFOUND);
    assert_int_equal(cluster_run(c, until, NULL, 600 * SECOND, &e), QRT_MORE); /* a second later */
    assert_int_equal(cluster_advise(c, other, "restart", &e), QRT_OK);
    assert_int_equal(cluster_run(c, until, NULL, 600 * SECOND, &e), QRT_OK);
    assert_true(scenario_node(c, other).up);
    assert_int_equal(repairs(c, other), 1);
    cluster_free(c);
}

static void test_a_fork_goes_on_alike(void **state) {
    (void)state;
    struct error e = {0};
    struct cluster *c = scenario_new("nodes=5 seed=7 repair=restart");
    scenario_fault(c, "{\"every\": 0.4, \"do\": \"crash\", \"node\": \"random\"}");
    scenario_run(c, 1030 * MS);
    struct cluster *fork = cluster_fork(c, &e);
    assert_int_equal(scenario_fingerprint(fork), scenario_fingerprint(c));
    scenario_run(c, 3 * SECOND);
    scenario_run(fork, 3 * SECOND);
    assert_int_equal(scenario_hash(fork), scenario_hash(c));
    assert_int_equal(scenario_fingerprint(fork), scenario_fingerprint(c));
    cluster_free(fork);
    cluster_free(c);
}

static void test_what_cannot_be_repaired_is_refused(void **state) {
    (void)state;
    static const struct {
        const char *protocol, *name, *value, *says;
    } cases[] = {
        {"paxos", "seed", "1", "repair= works with raft, multi-paxos and primary-backup"},
        {"raft", "nodes", "2", "of 2 a majority is 2"},
        {"raft", "detector", "none", "needs a failure detector"},
        {"raft", "repair", "replace", "needs replacement nodes"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        qrt_option settings[] = {{"repair", "restart"}, {cases[i].name, cases[i].value}};
        struct error e = {0};
        assert_null(cluster_new(cases[i].protocol, settings, 2, NULL, &e));
        if (!strstr(e.text, cases[i].says)) fail_msg("%s", e.text);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_whoever_crashed_is_started_again),
        cmocka_unit_test(test_the_trace_has_the_reason),
        cmocka_unit_test(test_a_minority_repairs_nothing),
        cmocka_unit_test(test_who_runs_is_waited_for),
        cmocka_unit_test(test_who_fails_again_and_again_is_left_alone),
        cmocka_unit_test(test_who_is_gone_for_good_is_replaced),
        cmocka_unit_test(test_a_leader_that_is_slow_hands_on),
        cmocka_unit_test(test_a_user_is_asked),
        cmocka_unit_test(test_a_fork_goes_on_alike),
        cmocka_unit_test(test_what_cannot_be_repaired_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
