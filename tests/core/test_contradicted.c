/* A simulated node whose state the majority has contradicted (protocol_config.contradicted): it follows and votes, but
 * it does not lead, and sends no snapshot. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "node/audit/skip.h"
#include "runtime/sim/sim.h"
#include "support/scenario.h"

enum { SEEDS = 4 };
static const char *const protocols[] = {"raft", "multi-paxos"};

struct story {
    struct cluster *c;
    uint16_t leader, wrong, laggard;
};

static struct host *host_of(struct cluster *c, uint16_t node) {
    return &((struct sim *)c->runtime)->nodes[node].host;
}

static void act_on(struct cluster *c, const char *verb, uint16_t node) {
    scenario_fault(c, "{\"do\": \"%s\", \"node\": %u}", verb, node);
}

static void write_some(struct cluster *c, int count) {
    struct error e;
    scenario_leader(c);
    for (int i = 0; i < count; i++) assert_int_equal(scenario_propose(c, "x", &e), QRT_OK);
}

/* Of the two nodes that are up, the contradicted one has the newest log, and the other one needs a snapshot. */
static struct story begin(const char *protocol, int seed) {
    static const struct digest owed = {.index = 1000};
    char options[96];
    snprintf(options, sizeof options, "nodes=3 seed=%d snapshot_threshold=10 snapshot_keep=0", seed);
    struct story s = {.c = scenario_new_of(protocol, options)};
    s.leader = scenario_leader(s.c);
    s.wrong = (uint16_t)(s.leader % 3 + 1);
    s.laggard = (uint16_t)(s.wrong % 3 + 1);
    act_on(s.c, "crash", s.laggard);
    write_some(s.c, 25);
    act_on(s.c, "crash", s.leader);
    act_on(s.c, "crash", s.wrong);
    struct instance *in = host_of(s.c, s.wrong)->instances;
    in->skipping = mem_zero(1, sizeof *in->skipping);
    in->skipping->owed = &owed;
    act_on(s.c, "restart", s.wrong);
    act_on(s.c, "restart", s.laggard);
    for (int64_t end = scenario_now(s.c) + 2 * SECOND; scenario_now(s.c) < end;) scenario_step_soundly(s.c, 10);
    assert_true(scenario_node(s.c, s.wrong).status.saved > 0);
    assert_int_equal(scenario_events(s.c, s.wrong, QRT_KIND_ROLE, QRT_ROLE_LEADER), 0);
    assert_int_equal(scenario_events(s.c, s.laggard, QRT_KIND_ROLE, QRT_ROLE_LEADER), 0);
    assert_int_equal(scenario_events(s.c, s.laggard, QRT_KIND_RESTORE, 0), 0);
    return s;
}

static void end(struct story s) {
    scenario_run(s.c, SECOND);
    assert_true(scenario_node(s.c, s.laggard).status.applied > 25);
    scenario_expect_sound(s.c, "a contradicted node");
    cluster_free(s.c);
}

/* Its vote and its acknowledgements count: it makes a quorum with the old leader. */
static void test_contradicted_node_waits_for_another_leader(void **state) {
    (void)state;
    for (int i = 0; i < 2 * SEEDS; i++) {
        struct story s = begin(protocols[i % 2], 1 + i / 2);
        act_on(s.c, "crash", s.laggard);
        act_on(s.c, "restart", s.leader);
        write_some(s.c, 1);
        assert_int_equal(scenario_leader(s.c), s.leader);
        act_on(s.c, "restart", s.laggard);
        end(s);
    }
}

static void test_contradicted_node_declines_a_transfer(void **state) {
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct story s = begin(protocols[i], 1);
        act_on(s.c, "restart", s.leader);
        write_some(s.c, 1);
        uint64_t term = scenario_node(s.c, s.wrong).status.term;
        act_on(s.c, "transfer", s.wrong);
        scenario_run(s.c, 2 * SECOND);
        write_some(s.c, 1);
        assert_true(scenario_node(s.c, s.wrong).status.term > term);
        assert_int_equal(scenario_events(s.c, s.wrong, QRT_KIND_ROLE, QRT_ROLE_LEADER), 0);
        end(s);
    }
}

static void test_contradicted_node_serves_once_it_agrees(void **state) {
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct story s = begin(protocols[i], 1);
        struct error e;
        assert_int_equal(host_change(host_of(s.c, s.wrong), &(struct wish){.what = CHANGE_AGREED}, &e), QRT_OK);
        write_some(s.c, 1);
        end(s);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_contradicted_node_waits_for_another_leader),
        cmocka_unit_test(test_contradicted_node_declines_a_transfer),
        cmocka_unit_test(test_contradicted_node_serves_once_it_agrees),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
