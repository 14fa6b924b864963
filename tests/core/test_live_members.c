/* Members of a live cluster that come and go by a plan, while clients write: the director adds them, on its own
 * thread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/cluster.h"
#include "support/patience.h"
#include "support/slow.h"
#include "support/symbolizer.h"

#define SECOND INT64_C(1000000000)

static void expect(qrt_status status, const struct error *e) {
    if (status) fail_msg("%s: %s", status_text(status), e->text);
}

static void run_until(struct cluster *c, const char *condition) {
    struct error e = {0};
    expect(cluster_run(c, c->class->now(c->runtime) + PATIENCE, condition, 0, &e), &e);
}

static void plan(struct cluster *c, const char *json) {
    struct plan plan = {0};
    struct error e = {0};
    expect(plan_parse(&plan, bytes_text(json), 7, &e), &e);
    expect(c->class->fault(c->runtime, &plan, &e), &e);
    plan_free(&plan);
}

/* The log may say it a moment before the cluster counts the node. */
static void wait_for_part(struct cluster *c, uint16_t node, const char *part) {
    for (int tries = 0; strcmp(cluster_part(c, node), part) || c->config.options.nodes < node; tries++) {
        assert_true(tries < PATIENCE_MS / 10);
        struct error e = {0};
        expect(cluster_run(c, c->class->now(c->runtime) + SECOND / 100, NULL, 0, &e), &e);
        cluster_look(c);
    }
}

static void grow_and_shrink(const char *transport) {
    const qrt_option settings[] = {{"runtime", "live"}, {"transport", transport},     {"nodes", "3"}, {"spares", "2"},
                                   {"seed", "7"},       {"election_timeout", "600ms"}};
    struct error e = {0};
    struct cluster *c = cluster_new("raft", settings, 6, NULL, &e);
    expect(c ? QRT_OK : e.status, &e);
    run_until(c, "settled");
    struct workload w;
    workload_standard(&w, "kv");
    w.clients = 3;
    w.operations = 0;
    expect(cluster_load(c, &w, &e), &e);
    for (uint16_t added = 4; added <= 5; added++) { /* a change is refused while another is in progress */
        plan(c, "[{\"at\": 0.01, \"do\": \"add\"}]");
        wait_for_part(c, added, "learner");
        run_until(c, "settled");
    }
    assert_int_equal(c->config.options.nodes, 5);
    plan(c, "[{\"at\": 0, \"do\": \"promote\", \"node\": [4, 5]}]");
    wait_for_part(c, 5, "voter");
    run_until(c, "settled");
    plan(c, "[{\"at\": 0.01, \"do\": \"crash\", \"node\": 4}, {\"at\": 0.05, \"do\": \"restart\", \"node\": 4}]");
    uint16_t node = 0;
    expect(
        cluster_change(c, &(struct wish){CHANGE_REMOVE, 2, {1, 2}}, c->class->now(c->runtime) + PATIENCE, 0, &node, &e),
        &e);
    wait_for_part(c, 4, "voter");
    cluster_load_stop(c);
    run_until(c, "idle");
    while (cluster_check(c, 20, 0, SECOND / 50, &e) == QRT_MORE) continue;
    if (cluster_verdict(c) != VERDICT_OK) fail_msg("%s", buffer_text(&c->report));
    cluster_free(c);
}

static void test_live_members_are_threads(void **state) {
    (void)state;
    grow_and_shrink("inproc");
}

static void test_live_members_are_processes(void **state) {
    (void)state;
    grow_and_shrink("ipc");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_live_members_are_threads),
        slow(cmocka_unit_test(test_live_members_are_processes)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
