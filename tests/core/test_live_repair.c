/* Live nodes that crashed, or whose processes were killed or stopped, are restarted automatically. */
#include <setjmp.h>
#include <signal.h>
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

static struct cluster *new_cluster(const char *transport) {
    const qrt_option settings[] = {{"runtime", "live"},   {"transport", transport},
                                   {"repair", "restart"}, {"log", "error"},
                                   {"seed", "7"},         {"nodes", "3"}};
    struct error e = {0};
    struct cluster *c = cluster_new("raft", settings, 6, NULL, &e);
    expect(c ? QRT_OK : e.status, &e);
    expect(cluster_run(c, PATIENCE, "settled", 0, &e), &e);
    return c;
}

static struct node_view look(struct cluster *c, uint16_t node) {
    struct node_view v;
    c->class->view(c->runtime, node, &v);
    return v;
}

/* Waits until the node is up, and has been started that many times. */
static void wait_for(struct cluster *c, uint16_t node, uint64_t restarts) {
    struct error e = {0};
    for (int tries = 0; !look(c, node).up || look(c, node).restarts < restarts; tries++) {
        assert_true(tries < PATIENCE_MS / 10);
        expect(cluster_run(c, c->class->now(c->runtime) + SECOND / 100, NULL, 0, &e), &e);
    }
}

static void finish(struct cluster *c) {
    struct error e = {0};
    while (cluster_check(c, 20, 0, SECOND / 50, &e) == QRT_MORE) continue;
    if (cluster_verdict(c) != VERDICT_OK) fail_msg("%s", buffer_text(&c->report));
    cluster_free(c);
}

static void test_a_thread_that_crashed(void **state) {
    (void)state;
    struct cluster *c = new_cluster("inproc");
    struct plan plan = {0};
    struct error e = {0};
    uint16_t old;
    while (!(old = c->class->leader(c->runtime))) expect(cluster_run(c, PATIENCE, "leader", 0, &e), &e);
    struct directive crash = {.verb = FAULT_CRASH, .timing = FAULT_AT, .target = FAULT_NODE, .node = old, .effect = -1};
    plan_add(&plan, &crash);
    expect(c->class->fault(c->runtime, &plan, &e), &e);
    plan_free(&plan);
    wait_for(c, old, 1);
    finish(c);
}

static void test_processes_that_others_killed_or_stopped(void **state) {
    (void)state;
    struct cluster *c = new_cluster("ipc");
    assert_int_equal(kill(look(c, 1).pid, SIGKILL), 0);
    wait_for(c, 1, 1);
    struct error e = {0};
    expect(cluster_run(c, c->class->now(c->runtime) + PATIENCE, "settled", 0, &e), &e);
    int32_t pid = look(c, 2).pid;
    for (int tries = 0; look(c, 2).pid == pid; tries++) {
        assert_true(tries < PATIENCE_MS / 20);
        if (tries % 100 == 0) kill(pid, SIGSTOP); /* repeated, because a pending order resumes the process */
        expect(cluster_run(c, c->class->now(c->runtime) + SECOND / 50, NULL, 0, &e), &e);
    }
    wait_for(c, 2, 1);
    finish(c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_thread_that_crashed),
        slow(cmocka_unit_test(test_processes_that_others_killed_or_stopped)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
