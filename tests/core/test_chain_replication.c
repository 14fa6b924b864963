/* Chain replication: what an update and a query take, what a failure costs, and that nothing answered is lost. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "support/campaigns.h"
#include "support/scenario.h"
#include "support/slow.h"

/* A message takes 1 ms, and the disk nothing. Three servers and their master. */
#define QUIET "seed=1 delay=1ms delay_kind=constant write=0 sync=0 disk_jitter=0 "
#define EXACT "nodes=4 " QUIET

static struct cluster *chain(const char *options) {
    struct cluster *c = scenario_new_of("chain-replication", options);
    scenario_leader(c);
    scenario_run(c, SECOND);
    return c;
}

/* The time of the first event from `from` on of that kind at that node (0: any); detail 255: whichever. */
static int64_t time_of(struct cluster *c, uint64_t from, uint16_t node, uint8_t kind, uint8_t detail) {
    const struct trace *t = scenario_trace(c);
    for (uint64_t i = from; i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        if (e->kind == kind && (!node || e->node == node) && (detail == 255 || e->detail == detail)) return e->time;
    }
    fail_msg("no such event");
    return -1;
}

static int64_t latency(struct cluster *c, uint16_t client, uint8_t operation, const struct command *command) {
    struct buffer bytes = {0};
    struct error e;
    uint64_t ticket;
    qrt_result result;
    command_encode(command, &bytes);
    assert_int_equal(cluster_submit(c, client, operation, bytes_of(bytes.data, bytes.size), &ticket, &e), QRT_OK);
    assert_int_equal(cluster_await(c, ticket, scenario_now(c) + SECOND, 0, &result, &e), QRT_OK);
    assert_int_equal(result.status, QRT_OK);
    buffer_free(&bytes);
    return result.latency_ns;
}

/* The paper's figures, section 4: query 5 ms, update 50, forward 20, a message 1; with three servers 94 ms and 7 ms. */
static void test_chain_takes_what_the_paper_says(void **unused) {
    (void)unused;
    struct cluster *c = chain(EXACT "query_time=5ms update_time=50ms forward_time=20ms");
    uint16_t client = c->class->client(c->runtime, NULL);
    struct command put = {.operation = COMMAND_PUT, .key = bytes_text("k"), .value = bytes_text("v")};
    struct command get = {.operation = COMMAND_GET, .key = bytes_text("k")};
    latency(c, client, CLIENT_WRITE, &put); /* opens the session, and finds the head */
    latency(c, client, CLIENT_READ, &get);  /* finds the tail */
    assert_int_equal(latency(c, client, CLIENT_WRITE, &put), 94 * MS);
    assert_int_equal(latency(c, client, CLIENT_READ, &get), 7 * MS);
    scenario_expect_sound(c, "latencies");
    cluster_free(c);
}

/* Section 3: counted from the master's detection of the failure, clients hear of the new tail after two message
 * delays. */
static void test_chain_without_its_tail(void **unused) {
    (void)unused;
    struct cluster *c = chain(EXACT);
    uint16_t client = c->class->client(c->runtime, NULL);
    struct command put = {.operation = COMMAND_PUT, .key = bytes_text("k"), .value = bytes_text("v")};
    latency(c, client, CLIENT_WRITE, &put);
    uint64_t from = scenario_trace(c)->count;
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 3}");
    latency(c, client, CLIENT_WRITE, &put);
    int64_t noticed = time_of(c, from, 4, QRT_KIND_STATE, QRT_BACKUP_REMOVED);
    assert_int_equal(time_of(c, from, client, QRT_KIND_RETURN, 0) - noticed, 2 * MS);
    scenario_expect_sound(c, "a tail");
    cluster_free(c);
}

/* Likewise: four delays until the updates lost at a crashed middle server reach its successor. */
static void test_chain_without_its_middle(void **unused) {
    (void)unused;
    struct cluster *c = chain(EXACT);
    struct error e;
    assert_int_equal(scenario_propose(c, "before", &e), QRT_OK);
    uint64_t from = scenario_trace(c)->count;
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 2}");
    assert_int_equal(scenario_propose(c, "swallowed", &e), QRT_OK);
    int64_t noticed = time_of(c, from, 4, QRT_KIND_STATE, QRT_BACKUP_REMOVED);
    assert_int_equal(time_of(c, from, 3, QRT_KIND_APPEND, 255) - noticed, 4 * MS);
    scenario_expect_sound(c, "a middle server");
    cluster_free(c);
}

/* For comparison: primary-backup, which has no master. The modes that answer early take the paper's five delays, here
 * from a backup's detection of the failure until the others have the new primary's first entry. The synchronous mode
 * needs its view granted: six delays until it leads, plus the heartbeat interval for which it waits for the failed
 * node. */
static void test_chain_beside_a_primary_without_a_master(void **unused) {
    (void)unused;
    static const struct {
        const char *options;
        uint8_t kind, detail;
        int64_t takes;
    } modes[] = {{QUIET "nodes=3 mode=async", QRT_KIND_APPEND, 255, 5 * MS},
                 {QUIET "nodes=3 heartbeat_interval=30ms", QRT_KIND_ROLE, QRT_ROLE_LEADER, (6 + 30) * MS}};
    for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
        struct cluster *c = scenario_new_of("primary-backup", modes[i].options);
        uint16_t old = scenario_leader(c);
        scenario_run(c, SECOND);
        uint64_t from = scenario_trace(c)->count;
        scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", old);
        uint16_t new = scenario_leader(c), other = (uint16_t)(6 - old - new);
        scenario_run(c, 2 * MS);
        int64_t noticed = time_of(c, from, new, QRT_KIND_ROLE, QRT_ROLE_PRE_CANDIDATE);
        uint16_t node = modes[i].kind == QRT_KIND_ROLE ? new : other;
        assert_int_equal(time_of(c, from, node, modes[i].kind, modes[i].detail) - noticed, modes[i].takes);
        cluster_free(c);
    }
}

/* The master changes the membership, so acknowledgements are not counted against a quorum, and the report names that
 * property as not judged. */
static void test_chain_is_judged_by_what_it_promises(void **unused) {
    (void)unused;
    struct cluster *c = chain(EXACT);
    struct error e;
    assert_int_equal(scenario_propose(c, "x", &e), QRT_OK);
    scenario_expect_sound(c, "one write");
    const char *report = (const char *)c->report.data;
    assert_non_null(strstr(report, "\"no-acknowledged-write-lost\""));
    assert_non_null(strstr(report, "\"monotonic\""));
    json_t *root = json_loads(report, 0, NULL), *property;
    size_t i;
    json_array_foreach(json_object_get(root, "properties"), i, property)
        assert_string_not_equal(json_string_value(json_object_get(property, "name")), "commit-quorum");
    assert_non_null(json_object_get(json_object_get(root, "not_judged"), "commit-quorum"));
    json_decref(root);
    cluster_free(c);
}

/* When the head fails, its successor is the head after one delay. A restarted server rejoins as the tail, with all
 * updates that it missed. */
static void test_chain_takes_servers_back(void **unused) {
    (void)unused;
    struct cluster *c = chain("nodes=4 seed=3");
    struct error e;
    assert_int_equal(scenario_leader(c), 1);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 1}");
    assert_int_equal(scenario_propose(c, "without it", &e), QRT_OK);
    assert_int_equal(scenario_leader(c), 2);
    scenario_fault(c, "{\"do\": \"restart\", \"node\": 1}");
    scenario_run(c, SECOND);
    assert_int_equal(scenario_propose(c, "with it", &e), QRT_OK);
    scenario_run(c, SECOND);
    assert_int_equal(scenario_node(c, 1).status.applied, scenario_node(c, 2).status.applied);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 2}");
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 3}");
    assert_int_equal(scenario_propose(c, "alone", &e), QRT_OK);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 1}"); /* the last server has everything on its disk */
    for (int i = 1; i <= 3; i++) scenario_fault(c, "{\"do\": \"restart\", \"node\": %d}", i);
    scenario_run(c, SECOND);
    assert_int_equal(scenario_propose(c, "all of them", &e), QRT_OK);
    scenario_expect_sound(c, "one after the other");
    cluster_free(c);
}

/* All servers stop at any point while one of them joins, and restart in either order. No write follows that would tell
 * the new tail that it is up to date, so the chain must find that out itself. */
static void test_chain_goes_on_after_a_stop_during_a_join(void **unused) {
    (void)unused;
    for (int seed = 1; seed <= 60; seed++) {
        char options[40];
        struct error e = {0};
        int nodes = 3 + seed % 2, servers = nodes - 1;
        text_format(options, sizeof options, "nodes=%d seed=%d", nodes, seed);
        struct cluster *c = scenario_new_of("chain-replication", options);
        assert_int_equal(scenario_propose(c, "before", &e), QRT_OK);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": 1}");
        scenario_run(c, 300 * MS);
        assert_int_equal(scenario_propose(c, "without it", &e), QRT_OK);
        scenario_fault(c, "{\"do\": \"restart\", \"node\": 1}");
        scenario_run(c, seed * MS);
        for (int i = 1; i <= servers; i++) scenario_fault(c, "{\"do\": \"crash\", \"node\": %d}", i);
        for (int i = 0; i < servers; i++) {
            scenario_fault(c, "{\"do\": \"restart\", \"node\": %d}", seed % 3 ? servers - i : i + 1);
            scenario_run(c, seed % 5 * 10 * MS);
        }
        scenario_run(c, 2 * SECOND);
        if (scenario_propose(c, "after", &e) != QRT_OK) fail_msg("seed %d: %s", seed, e.text);
        scenario_expect_sound(c, options);
        cluster_free(c);
    }
}

/* All nodes stop, and one or two servers lose their disks. The order in which they return does not matter. */
static void test_chain_restarts_from_any_server_that_has_its_disk(void **unused) {
    (void)unused;
    struct command put = {.operation = COMMAND_PUT, .key = bytes_text("k"), .value = bytes_text("v")};
    struct command get = {.operation = COMMAND_GET, .key = bytes_text("k")};
    for (int wiped = 1; wiped < 7; wiped++) {
        for (int order = 0; order < 16; order++) {
            struct cluster *c = chain(EXACT);
            uint16_t client = c->class->client(c->runtime, NULL);
            latency(c, client, CLIENT_WRITE, &put);
            for (int i = 0; i < 4; i++)
                scenario_fault(c, "{\"do\": \"crash\", \"node\": %d%s}", i + 1,
                               wiped >> i & 1 ? ", \"disk\": \"wiped\"" : "");
            for (int i = 0; i < 4; i++) {
                scenario_fault(c, "{\"do\": \"restart\", \"node\": %d}", (order + (order & 4 ? 4 - i : i)) % 4 + 1);
                scenario_run(c, order & 8 ? 200 * MS : 5 * MS);
            }
            scenario_run(c, SECOND);
            latency(c, client, CLIENT_READ, &get); /* fails if the key is absent */
            latency(c, client, CLIENT_WRITE, &put);
            cluster_free(c);
        }
    }
}

static void test_chain_takes_a_wiped_server_back_under_load(void **unused) {
    (void)unused;
    for (int seed = 1; seed <= 60; seed++) {
        char options[40];
        text_format(options, sizeof options, "nodes=4 seed=%d", seed);
        struct cluster *c = chain(options);
        scenario_load(c, "{\"clients\": 2, \"operations\": 300}");
        scenario_run(c, seed * MS);
        scenario_fault(c, "{\"do\": \"crash\", \"node\": %d, \"disk\": \"wiped\"}", seed % 3 + 1);
        scenario_fault(c, "{\"do\": \"restart\", \"node\": %d}", seed % 3 + 1);
        scenario_run(c, SECOND);
        assert_int_equal(scenario_events(c, (uint16_t)(seed % 3 + 1), QRT_KIND_CAUGHT_UP, 0), 1);
        scenario_expect_sound(c, options);
        cluster_free(c);
    }
}

/* One percent of the campaign that must be clean. */
static void test_chain_campaigns(void **unused) {
    (void)unused;
    json_t *report = campaigns_run("{\"protocol\": \"chain-replication\", \"seeds\": %d}", CAMPAIGNS_SEEDS(200));
    campaigns_expect_clean(report);
    json_decref(report);
}

static bool violates(json_t *violation, const char *property) {
    size_t i;
    json_t *name;
    json_array_foreach(json_object_get(violation, "properties"), i,
                       name) if (!strcmp(json_string_value(name), property)) return true;
    return false;
}

/* Outside the fault model, a partition makes the master drop a tail that is up and still answers reads. A seed finds
 * this, and the report names the broken assumption. */
static void test_chain_assumes_that_the_silent_have_stopped(void **unused) {
    (void)unused;
    json_t *report = campaigns_run("{\"protocol\": \"chain-replication\", \"seeds\": 120, \"outside\": true}"),
           *violation;
    size_t i, found = 0;
    json_array_foreach(json_object_get(report, "violations"), i, violation) {
        json_t *broken = json_object_get(violation, "assumption");
        assert_non_null(broken);
        if (strcmp(json_string_value(json_object_get(broken, "broken_by")), "partition")) continue;
        assert_string_equal(json_string_value(json_object_get(broken, "assumes")), "every node reaches every other");
        found += violates(violation, "linearizability");
    }
    assert_true(found > 0);
    json_decref(report);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_chain_takes_what_the_paper_says),
        cmocka_unit_test(test_chain_without_its_tail),
        cmocka_unit_test(test_chain_without_its_middle),
        cmocka_unit_test(test_chain_beside_a_primary_without_a_master),
        cmocka_unit_test(test_chain_is_judged_by_what_it_promises),
        cmocka_unit_test(test_chain_takes_servers_back),
        cmocka_unit_test(test_chain_goes_on_after_a_stop_during_a_join),
        cmocka_unit_test(test_chain_restarts_from_any_server_that_has_its_disk),
        cmocka_unit_test(test_chain_takes_a_wiped_server_back_under_load),
        slow(cmocka_unit_test(test_chain_campaigns)),
        slow(cmocka_unit_test(test_chain_assumes_that_the_silent_have_stopped)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
