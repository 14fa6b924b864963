/* When a node spins before it sleeps, and when not. The benchmark live/inproc-w1 measures what that gains. */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include <cmocka.h>

#include "cluster/cluster.h"
#include "runtime/live/live.h"
#include "runtime/live/load.h"
#include "support/patience.h"
#include "support/slow.h"

#define SECOND INT64_C(1000000000)
#define US 1000
enum { NODES = 3, COMMITS = 5000 };

static const struct load_spec one_by_one = {.window = 1, .count = COMMITS, .size = 128};

/* One proposal after the other at the leader. */
static void commit_some(struct cluster *c, uint16_t leader) {
    uint64_t number;
    struct ticket t;
    struct bytes data;
    assert_int_equal(live_load(c->runtime, leader, &one_by_one, &number), QRT_OK);
    struct condition answered = {CONDITION_TICKET, 0, number};
    assert_int_equal(c->class->run(c->runtime, c->class->now(c->runtime) + PATIENCE, &answered, 0), QRT_OK);
    assert_true(c->class->ticket(c->runtime, number, &t, &data) && t.status == QRT_OK);
}

static struct cluster *cluster_of_threads(uint16_t *leader) {
    qrt_option settings[] = {{"runtime", "live"}, {"nodes", "3"},     {"disk", "memory"},
                             {"record", "none"},  {"check", "false"}, {"election_timeout", "1"}};
    struct error e = {0};
    struct cluster *c = cluster_new("raft", settings, sizeof settings / sizeof *settings, NULL, &e);
    assert_non_null(c);
    assert_int_equal(cluster_run(c, PATIENCE, "leader", 0, &e), QRT_OK);
    *leader = c->class->leader(c->runtime);
    return c;
}

/* The threads of a cluster, without sockets: times and processors are given. */
struct threads {
    struct net net;
    struct sockets of[NODES + 1];
    int64_t now;
};

static struct threads *threads_new(void) {
    struct threads *t = mem_zero(1, sizeof *t);
    t->net.nodes = NODES;
    t->now = SECOND;
    for (uint16_t i = 0; i <= NODES; i++) {
        t->of[i].net = &t->net;
        t->of[i].id = i;
        t->net.all[i] = &t->of[i];
    }
    return t;
}

/* A hundred times, `period` apart, each node goes to sleep on its processor. */
static void take_turns(struct threads *t, int64_t period, const int cpus[NODES]) {
    for (int turn = 0; turn < 100; turn++) {
        t->now += period;
        for (uint16_t i = 1; i <= NODES; i++) sockets_note_pace(&t->of[i], t->now, cpus[i - 1]);
    }
}

/* A node that has its processor to itself spins between inputs that come close together, and only then. */
static void test_live_alone_on_a_processor_looks_on(void **state) {
    (void)state;
    static const int cpus[NODES] = {1, 1, 2};
    struct threads *t = threads_new();
    take_turns(t, 30 * US, cpus);
    assert_true(sockets_may_spin(&t->of[3], t->now));
    take_turns(t, 100 * US, cpus);
    assert_false(sockets_may_spin(&t->of[3], t->now));
    take_turns(t, 30 * US, cpus);
    assert_true(sockets_may_spin(&t->of[3], t->now));
    t->net.apart = true; /* a process knows nothing of the others */
    assert_false(sockets_may_spin(&t->of[3], t->now));
    free(t);
}

/* Where all are on one processor no node spins, as no other could go on meanwhile; unless the others have gone idle. */
static void test_live_on_one_processor_sleep_at_once(void **state) {
    (void)state;
    struct threads *t = threads_new();
    take_turns(t, 30 * US, (const int[]){1, 1, 1});
    for (uint16_t i = 1; i <= NODES; i++) assert_false(sockets_may_spin(&t->of[i], t->now));
    for (int turn = 0; turn < 100; turn++) sockets_note_pace(&t->of[1], t->now += 30 * US, 1);
    assert_true(sockets_may_spin(&t->of[1], t->now));
    free(t);
}

static size_t threads_awake(void) {
    glob_t found;
    size_t awake = 0;
    assert_int_equal(glob("/proc/self/task/*/stat", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char line[128];
        FILE *file = fopen(found.gl_pathv[i], "r");
        if (!file) continue; /* the thread has ended */
        awake += fgets(line, sizeof line, file) && !strstr(line, ") S ");
        fclose(file);
    }
    globfree(&found);
    return awake;
}

static long sleeps(void) {
    struct rusage usage;
    assert_int_equal(getrusage(RUSAGE_SELF, &usage), 0);
    return usage.ru_nvcsw;
}

/* Idle nodes do not spin: they all sleep, and are seldom woken. A busy machine only makes that rarer. */
static void test_live_idle_nodes_sleep(void **state) {
    (void)state;
    uint16_t leader;
    struct cluster *c = cluster_of_threads(&leader);
    commit_some(c, leader);
    size_t awake = 0;
    WAIT_UNTIL((awake = threads_awake()) == 1); /* this one */
    assert_int_equal(awake, 1);
    int64_t begun = c->class->now(c->runtime);
    long before = sleeps();
    assert_int_equal(cluster_run(c, begun + SECOND, NULL, 0, NULL), QRT_OK);
    long count = sleeps() - before;
    assert_in_range(count * SECOND / (c->class->now(c->runtime) - begun), 0, 1500); /* heartbeats cause 300 */
    cluster_free(c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_live_alone_on_a_processor_looks_on),
        cmocka_unit_test(test_live_on_one_processor_sleep_at_once),
        slow(cmocka_unit_test(test_live_idle_nodes_sleep)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
