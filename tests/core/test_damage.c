/* Damaged logs in simulated clusters. A member keeps the intact part, fetches the rest from its peers, and neither
 * votes nor counts before it has caught up. A node without such peers halts, and names the damaged record. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "runtime/sim/sim.h"
#include "support/campaigns.h"
#include "support/scenario.h"
#include "support/slow.h"

static void expect_text(const char *text, const char *part) {
    if (!strstr(text, part)) fail_msg("'%s' does not say '%s'", text, part);
}

/* A member dies under load, and a synced sector of its log is corrupted. It restarts with the rest, reports the loss
 * and catches up, and no property is violated. (If the sector is no longer needed, it restarts normally.) */
static void test_damage_is_taken_from_the_peers(void **unused) {
    (void)unused;
    unsigned damaged = 0;
    for (int seed = 1; seed <= CAMPAIGNS_SEEDS(60); seed++) {
        char options[128];
        snprintf(options, sizeof options, "nodes=%d seed=%d snapshot_threshold=%d snapshot_keep=20", 3 + seed % 3 * 2,
                 seed, seed % 2 ? 50 : 100000);
        struct cluster *c = scenario_new(options);
        scenario_leader(c);
        scenario_load(c, "{\"clients\": 4, \"operations\": 0}");
        scenario_run(c, 200 * MS);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": 2, \"disk\": \"damaged\"}");
        scenario_run(c, seed % 4 * 50 * MS);
        scenario_fault(c, "{\"do\": \"restart\", \"node\": 2}");
        struct node_view v = scenario_node(c, 2);
        assert_true(v.up);
        bool hit = v.status.role == QRT_ROLE_RECOVERING;
        assert_int_equal(scenario_events(c, 2, QRT_KIND_START, QRT_START_DAMAGED), hit);
        damaged += hit;
        if (hit) expect_text(v.damage, "wal-");
        if (hit) expect_text(v.damage, " fetched from the peers");
        scenario_run(c, 500 * MS);
        v = scenario_node(c, 2);
        if (v.status.role == QRT_ROLE_RECOVERING || *v.damage) fail_msg("seed %d: it does not catch up", seed);
        assert_int_equal(scenario_events(c, 2, QRT_KIND_CAUGHT_UP, 0), hit);
        scenario_expect_sound(c, options);
        cluster_free(c);
    }
    assert_true(damaged > CAMPAIGNS_SEEDS(40));
}

/* It dies again before it has caught up, wherever that falls: it is still recovering, and catches up in the end. */
static void test_damage_outlives_further_crashes(void **unused) {
    (void)unused;
    for (int seed = 1; seed <= CAMPAIGNS_SEEDS(40); seed++) {
        char options[128];
        snprintf(options, sizeof options, "nodes=3 seed=%d snapshot_threshold=100 snapshot_keep=20", seed);
        struct cluster *c = scenario_new(options);
        uint16_t leader = scenario_leader(c), node = (uint16_t)(leader % 3 + 1);
        scenario_load(c, "{\"clients\": 4, \"operations\": 0}");
        scenario_run(c, 200 * MS);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": %d, \"disk\": \"damaged\"}", node);
        scenario_fault(c, "{\"do\": \"restart\", \"node\": %d}", node);
        bool hit = scenario_node(c, node).status.role == QRT_ROLE_RECOVERING;
        for (int again = 0; again < 3; again++) {
            scenario_fault(c, "{\"do\": \"crash\", \"node\": %d, \"effect\": %d}", node, (seed + again) % 7);
            scenario_run(c, 2 * MS);
            scenario_fault(c, "{\"do\": \"crash\", \"node\": %d}", node);
            scenario_fault(c, "{\"do\": \"restart\", \"node\": %d}", node);
            bool told = scenario_events(c, node, QRT_KIND_CAUGHT_UP, 0) > 0;
            bool recovering = scenario_node(c, node).status.role == QRT_ROLE_RECOVERING;
            if (hit && !told && !recovering) fail_msg("seed %d: it votes without having caught up", seed);
        }
        scenario_run(c, 500 * MS);
        if (scenario_node(c, node).status.role == QRT_ROLE_RECOVERING) fail_msg("seed %d: it does not catch up", seed);
        scenario_expect_sound(c, options);
        cluster_free(c);
    }
}

/* Drawn runs with damaged and wiped disks of a minority, among all other faults, are clean, and the probe gets
 * through. */
static void test_damage_campaign_is_clean(void **unused) {
    (void)unused;
    json_t *report = campaigns_run("{\"protocol\": \"raft\", \"seeds\": %d, \"damage\": true}", CAMPAIGNS_SEEDS(200));
    campaigns_expect_clean(report);
    json_decref(report);
}

/* A damaged member must abstain: with the published mistake it votes at once, and a checker catches that. */
static void test_damage_with_amnesia_is_caught(void **unused) {
    (void)unused;
    unsigned caught = 0;
    for (int seed = 1; seed <= CAMPAIGNS_SEEDS(20); seed++) {
        char options[96];
        struct error e = {0};
        snprintf(options, sizeof options, "nodes=3 seed=%d bug=amnesia-votes snapshot_threshold=100000", seed);
        struct cluster *c = scenario_new(options);
        scenario_leader(c);
        scenario_load(c, "{\"clients\": 4, \"operations\": 0}");
        scenario_plan(
            c, "[{\"every\": 0.4, \"do\": \"crash\", \"node\": \"random\", \"disk\": \"damaged\", \"for\": 0.05},"
               " {\"every\": 0.7, \"do\": \"crash\", \"node\": \"leader\", \"for\": 0.2}]");
        scenario_run(c, 3 * SECOND);
        assert_int_equal(cluster_check(c, 10, (size_t)256 << 20, 0, &e), QRT_OK);
        caught += cluster_verdict(c) == VERDICT_VIOLATED && strstr((const char *)c->report.data, "durability");
        cluster_free(c);
    }
    assert_true(caught > CAMPAIGNS_SEEDS(10));
}

/* A majority is damaged at once: it waits, also beside the intact node, and the reason names the damage. */
static void test_damage_of_a_majority_waits(void **unused) {
    (void)unused;
    unsigned met = 0;
    for (int seed = 1; seed <= CAMPAIGNS_SEEDS(20); seed++) {
        char options[64];
        snprintf(options, sizeof options, "nodes=3 seed=%d", seed);
        struct cluster *c = scenario_new(options);
        struct error e = {0};
        uint16_t leader = scenario_leader(c);
        assert_int_equal(scenario_propose(c, "kept", &e), QRT_OK);
        scenario_run(c, SECOND);
        uint64_t commit = scenario_node(c, leader).status.commit;
        for (int n = 1; n <= 2; n++) scenario_fault(c, "{\"do\": \"crash\", \"node\": %d, \"disk\": \"damaged\"}", n);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": 3}");
        for (int n = 1; n <= 2; n++) scenario_fault(c, "{\"do\": \"restart\", \"node\": %d}", n);
        bool both = scenario_node(c, 1).status.role == QRT_ROLE_RECOVERING &&
                    scenario_node(c, 2).status.role == QRT_ROLE_RECOVERING;
        scenario_run(c, 5 * SECOND);
        if (both) {
            met++;
            assert_int_equal(cluster_leader(c, &leader, &e), QRT_ENOLEADER);
            expect_text(e.text, "2 of them lost their data and may not vote yet, 2 are needed; n1 is damaged: ");
        }
        scenario_fault(c, "{\"do\": \"restart\", \"node\": 3}");
        scenario_run(c, 5 * SECOND);
        if (both) {
            assert_int_equal(cluster_leader(c, &leader, &e), QRT_ENOLEADER);
        } else {
            assert_int_equal(scenario_propose(c, "and more", &e), QRT_OK);
            assert_true(scenario_node(c, 3).status.commit > commit);
        }
        scenario_expect_sound(c, options);
        cluster_free(c);
    }
    assert_true(met > CAMPAIGNS_SEEDS(5));
}

/* A node without peers halts, and so does a node whose protocol tolerates no lost disk. The error names the record, and
 * says why it cannot be repaired. */
static void test_damage_without_a_way_back_halts(void **unused) {
    (void)unused;
    static const struct {
        const char *protocol, *nodes, *load, *why;
    } cases[] = {
        {"raft", "1", "{\"clients\": 2, \"operations\": 0}", "because a single node has no peers to fetch it from"},
        {"paxos", "3", "{\"machine\": \"values\", \"operations\": 0}", "because paxos does not tolerate a wiped disk"},
        {"2pc", "3", "{\"machine\": \"values\", \"operations\": 0}", "because 2pc does not tolerate a wiped disk"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        unsigned halted = 0;
        for (int seed = 1; seed <= CAMPAIGNS_SEEDS(20); seed++) {
            char options[64];
            snprintf(options, sizeof options, "nodes=%s seed=%d", cases[i].nodes, seed);
            struct cluster *c = scenario_new_of(cases[i].protocol, options);
            scenario_run(c, SECOND);
            scenario_load(c, cases[i].load);
            scenario_run(c, 200 * MS);
            scenario_fault(c, "{\"do\": \"crash\", \"node\": 1, \"disk\": \"damaged\"}");
            scenario_fault(c, "{\"do\": \"restart\", \"node\": 1}");
            struct node_view v = scenario_node(c, 1);
            if (!v.up) {
                halted++;
                expect_text(v.why_down, "wal-0000");
                expect_text(v.why_down, cases[i].why);
                expect_text(v.why_down, "restore an undamaged copy of this directory");
            }
            cluster_free(c);
        }
        if (halted < CAMPAIGNS_SEEDS(10)) fail_msg("%s: %u", cases[i].protocol, halted);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_damage_is_taken_from_the_peers)),
        slow(cmocka_unit_test(test_damage_outlives_further_crashes)),
        slow(cmocka_unit_test(test_damage_campaign_is_clean)),
        slow(cmocka_unit_test(test_damage_with_amnesia_is_caught)),
        cmocka_unit_test(test_damage_of_a_majority_waits),
        cmocka_unit_test(test_damage_without_a_way_back_halts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
