/* Nodes report the health of their machines, so that a node that fails gradually is suspected before it dies. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fault/faults.h"
#include "support/scenario.h"
#include "support/slow.h"

/* Asserts the time, verb and node of the next action. */
static void next_is(struct faults *f, int64_t seconds, uint8_t verb, uint16_t node) {
    struct fault_action a;
    assert_int_equal(faults_next(f), seconds * SECOND);
    assert_true(faults_take(f, seconds * SECOND, &a));
    if (a.directive.verb != verb || a.directive.node != node)
        fail_msg("at %d: %s n%u", (int)seconds, fault_verb_name(a.directive.verb), a.directive.node);
    if (!a.applied) faults_hit(f, &a, node, NODE_RUNS, seconds * SECOND);
}

static int64_t strain(const struct faults *f, uint8_t verb, uint16_t node, int64_t seconds) {
    return faults_strain(f, verb, node, seconds * SECOND);
}

/* A leak or a hog brings a node down in the end, unless the node is relieved first. The end of the directive undoes
 * it. */
static void test_health_strains_end_in_death(void **unused) {
    (void)unused;
    static const char json[] = "[{\"at\": 1, \"do\": \"leak\", \"node\": \"all\", \"within\": 4},"
                               "{\"at\": 1, \"for\": 6, \"do\": \"hog\", \"node\": 1, \"within\": 4},"
                               "{\"at\": 2, \"do\": \"relieve\", \"node\": 2},"
                               "{\"at\": 3, \"do\": \"crash\", \"node\": 3}]";
    struct error e;
    struct plan p;
    assert_int_equal(plan_parse(&p, bytes_text(json), 3, &e), QRT_OK);
    struct faults *f = faults_new(&p, 1, 3);
    next_is(f, 1, FAULT_LEAK, 0);
    assert_true(faults_calm(f));
    next_is(f, 1, FAULT_HOG, 1);
    assert_false(faults_calm(f));
    assert_true(strain(f, FAULT_LEAK, 2, 2) == FAULT_WHOLE / 4 && strain(f, FAULT_HOG, 2, 2) == 0);
    assert_true(faults_slowness(f, 1, 4 * SECOND) > faults_slowness(f, 1, 3 * SECOND));
    next_is(f, 2, FAULT_RELIEVE, 2);
    next_is(f, 3, FAULT_CRASH, 3); /* a process that dies gives its memory back */
    assert_true(strain(f, FAULT_LEAK, 2, 4) == 0 && strain(f, FAULT_LEAK, 3, 4) == 0);
    struct faults *copy = faults_clone(f);
    assert_true(faults_fingerprint(f) == faults_fingerprint(copy));
    faults_free(copy);
    next_is(f, 5, FAULT_CRASH, 1);
    next_is(f, 5, FAULT_PAUSE, 1);
    assert_true(strain(f, FAULT_LEAK, 1, 6) == 0 && strain(f, FAULT_HOG, 1, 6) == FAULT_WHOLE);
    next_is(f, 7, FAULT_RELIEVE, 1);
    next_is(f, 7, FAULT_RESUME, 1);
    assert_true(faults_calm(f) && faults_next(f) == INT64_MAX);
    faults_free(f);
    plan_free(&p);
}

static int suspected_by(struct cluster *c, uint16_t node) {
    int count = 0;
    for (uint16_t i = 1; i <= 5; i++) {
        struct node_view v = scenario_node(c, i);
        count += v.up && !v.paused && v.suspects[0] >> (node - 1) & 1;
    }
    return count;
}

static bool lives(struct cluster *c, uint16_t node) {
    struct node_view v = scenario_node(c, node);
    return v.up && !v.paused;
}

/* As the option `detector` takes it. */
static const char fitted[] = "{\"weights\": [0.9, 0.1], \"means\": [[0.1, 0.2], [0.5, 0.9]],"
                             " \"covariances\": [[0.01, 0.01], [0.04, 0.01]], \"failed\": [false, true]}";

static struct cluster *loaded(const char *options) {
    struct cluster *c = scenario_new(options);
    scenario_leader(c);
    scenario_load(c, "{\"clients\": 2, \"operations\": 0, \"keys\": 6, \"think\": 0.005}");
    return c;
}

static void test_health_gives_up_before_death(void **unused) {
    (void)unused;
    static const char *const strains[] = {"leak", "hog", "wear"};
    struct error e;
    for (int i = 0; i < 12; i++) {
        char options[96];
        snprintf(options, sizeof options, "nodes=5 seed=%d detector=%s", i + 1, i % 2 ? "threshold" : "mixture");
        struct cluster *c = loaded(options);
        uint16_t victim = (uint16_t)(i % 5 + 1);
        scenario_run(c, SECOND);
        for (uint16_t n = 1; n <= 5; n++) assert_int_equal(suspected_by(c, n), 0);
        scenario_fault(c, "{\"do\": \"%s\", \"node\": %u, \"within\": 3}", strains[i % 3], victim);
        scenario_run(c, 29 * SECOND / 10);
        assert_true(lives(c, victim));
        if (suspected_by(c, victim) < 4) fail_msg("%s: %d suspect it", strains[i % 3], suspected_by(c, victim));
        assert_non_null(strstr(report_diagnosis(c, &e), "is up but about to fail"));
        scenario_run(c, SECOND / 2);
        assert_false(lives(c, victim));
        scenario_expect_sound(c, strains[i % 3]);
        cluster_free(c);
    }
}

/* A relieved node is trusted again. A fork inherits the cluster's suspicions. */
static void test_health_trusts_who_is_relieved(void **unused) {
    (void)unused;
    struct error e;
    struct cluster *c = loaded("nodes=5 seed=3 detector=threshold");
    scenario_fault(c, "{\"do\": \"leak\", \"node\": 2, \"within\": 3}");
    scenario_run(c, 28 * SECOND / 10);
    assert_int_equal(suspected_by(c, 2), 4);
    struct cluster *fork = cluster_fork(c, &e);
    assert_true(scenario_fingerprint(c) == scenario_fingerprint(fork));
    scenario_fault(c, "{\"do\": \"relieve\", \"node\": 2}");
    scenario_run(c, SECOND);
    scenario_run(fork, SECOND);
    assert_int_equal(suspected_by(c, 2), 0);
    assert_false(lives(fork, 2));
    cluster_free(fork);
    cluster_free(c);
}

static void observe(struct health *h, const struct health_config *c, int64_t time, int64_t processor, int64_t queue,
                    double load) {
    struct vitals s = {{processor, SAMPLE_NONE, queue, SAMPLE_NONE}};
    health_observe(h, c, time, &s, load);
}

static void test_health_judges_by_limit_load_and_what_is_known(void **unused) {
    (void)unused;
    struct error e;
    struct health_config c = {.on = true, .hysteresis = 0.1};
    struct health h = {0};
    assert_int_equal(health_limits(&c, "processor=0.5+0.001*load, queue=10", &e), QRT_OK);
    observe(&h, &c, 1, 600000, 0, 0);
    assert_true(health_suspected(&h) && health_suspicion(&h) > 1);
    observe(&h, &c, 2, 460000, 0, 0); /* not far enough below */
    assert_true(health_suspected(&h));
    observe(&h, &c, 3, 440000, 0, 0);
    assert_false(health_suspected(&h));
    observe(&h, &c, 4, 600000, 0, 200); /* its load explains it */
    assert_false(health_suspected(&h));
    observe(&h, &c, 5, 600000, 11 * SAMPLE_WHOLE, 200);
    assert_true(health_suspected(&h));
    observe(&h, &c, 6, SAMPLE_NONE, SAMPLE_NONE, 200); /* the metrics are unreadable: no suspicion */
    assert_false(health_suspected(&h));
    health_free(&h);
}

static void test_health_mixture_judges_by_what_is_known(void **unused) {
    (void)unused;
    struct error e;
    struct health_config c = {.on = true, .probability = 0.5};
    struct health h = {0}, copy;
    struct vitals s = {{100000, 200000, 0, SAMPLE_NONE}};
    assert_int_equal(health_mixture(&c, fitted, &e), QRT_OK);
    health_observe(&h, &c, 1, &s, 0);
    assert_true(!health_suspected(&h) && health_suspicion(&h) < 0.1);
    s.of[METRIC_MEMORY] = 900000;
    health_observe(&h, &c, 2, &s, 0);
    assert_true(health_suspected(&h));
    health_clone(&copy, &h);
    assert_true(health_fingerprint(&h, 3) == health_fingerprint(&copy, 3));
    s.of[METRIC_MEMORY] = SAMPLE_NONE; /* the processor alone is as it should be */
    health_observe(&h, &c, 4, &s, 0);
    assert_true(!health_suspected(&h) && health_suspected(&copy));
    s.of[METRIC_PROCESSOR] = SAMPLE_NONE;
    health_observe(&h, &c, 5, &s, 0);
    assert_true(!health_suspected(&h) && health_suspicion(&h) <= 0);
    health_free(&copy);
    health_free(&h);
}

static void test_health_mixtures_that_make_no_detector(void **unused) {
    (void)unused;
    static const char *const wrong[][2] = {
        {"{\"weights\": [1], \"means\": [[0, 0]], \"covariances\": [[1, 1]]}", "labelled failed"},
        {"{\"weights\": [1], \"means\": [[0, 0, 0, 0, 0]], \"covariances\": [[1, 1, 1, 1, 1]], \"failed\": [true]}",
         "a heartbeat 4 metrics"},
        {"{\"weights\": [1], \"means\": [[\"a\"]], \"covariances\": [[1]]}", "k numbers"},
        {"{\"weights\": ", "line 1"},
        {"mixtures", "is one of none|timeout"}};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct error e;
        qrt_option settings[] = {{"detector", wrong[i][0]}};
        assert_null(cluster_new("raft", settings, 1, NULL, &e));
        if (!strstr(e.text, wrong[i][1])) fail_msg("%s: %s", wrong[i][0], e.text);
    }
}

static void test_health_refuses_what_is_no_limit(void **unused) {
    (void)unused;
    static const char *const wrong[][2] = {{"processor", "write processor=0.9"},
                                           {"procesor=1", "did you mean 'processor'"},
                                           {"disk=-1", "disk=100ms"},
                                           {"memory=0.9*lod", "is not a limit"},
                                           {"queue=1+*load", "is not a limit"},
                                           {"processor=90", "is not a limit"},
                                           {"", "names no metric"}};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct error e;
        qrt_option settings[] = {{"detector", "threshold"}, {"detector_limits", wrong[i][0]}};
        assert_null(cluster_new("raft", settings, 2, NULL, &e));
        if (!strstr(e.text, wrong[i][1])) fail_msg("%s: %s", wrong[i][0], e.text);
    }
    struct error e;
    qrt_option idle[] = {{"detector", "mixture"}, {"detector_limits", "processor=0.5"}};
    assert_null(cluster_new("raft", idle, 2, NULL, &e));
    assert_string_equal(e.text, "detector_limits needs detector=threshold; this cluster has detector=mixture");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_health_strains_end_in_death),
        slow(cmocka_unit_test(test_health_gives_up_before_death)),
        cmocka_unit_test(test_health_trusts_who_is_relieved),
        cmocka_unit_test(test_health_judges_by_limit_load_and_what_is_known),
        cmocka_unit_test(test_health_mixture_judges_by_what_is_known),
        cmocka_unit_test(test_health_mixtures_that_make_no_detector),
        cmocka_unit_test(test_health_refuses_what_is_no_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
