/* Multi-Paxos: the cost of a write, partial partitions, which nodes may lead, and how lagging nodes catch up. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "machine/command.h"
#include "support/campaigns.h"
#include "support/scenario.h"
#include "support/slow.h"

static struct cluster *multi_paxos(const char *options) {
    return scenario_new_of("multi-paxos", options);
}

static size_t messages_since(struct cluster *c, uint64_t from) {
    const struct trace *t = scenario_trace(c);
    size_t count = 0;
    for (uint64_t i = from; i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        count += e->kind == QRT_KIND_SEND && e->detail >= WIRE_MULTI_HEARTBEAT && e->detail <= WIRE_MULTI_FETCH;
    }
    return count;
}

/* 2(n-1) messages an operation, off the trace: from the write on, with no
 * heartbeat due before its end. */
static void test_multi_a_write_costs_two_messages_an_acceptor(void **unused) {
    (void)unused;
    for (int n = 2; n <= 7; n++) {
        char options[96];
        struct error e;
        snprintf(options, sizeof options, "nodes=%d seed=%d election_timeout=20s heartbeat_interval=9s", n, n);
        struct cluster *c = multi_paxos(options);
        assert_int_equal(cluster_run(c, 90 * SECOND, "leader", 0, &e), QRT_OK);
        scenario_run(c, 30 * SECOND);
        assert_int_equal(scenario_propose(c, "to have the clients' links up", &e), QRT_OK);
        scenario_run(c, SECOND);
        uint64_t from = scenario_trace(c)->count;
        assert_int_equal(scenario_propose(c, "one write", &e), QRT_OK);
        assert_int_equal(messages_since(c, from), 2 * (n - 1));
        cluster_free(c);
    }
}

/* The same for many: one client's writes one after the other, heartbeats left
 * out. */
static void test_multi_messages_in_steady_state(void **unused) {
    (void)unused;
    struct cluster *c = multi_paxos("nodes=5 seed=4");
    struct error e;
    scenario_leader(c);
    scenario_run(c, SECOND);
    uint64_t from = scenario_trace(c)->count, beats = 0;
    for (int i = 0; i < 500; i++) assert_int_equal(scenario_propose(c, "x", &e), QRT_OK);
    const struct trace *t = scenario_trace(c);
    for (uint64_t i = from; i < t->count; i++) {
        const qrt_event *x = trace_at(t, i);
        beats += x->kind == QRT_KIND_SEND && x->detail == WIRE_MULTI_HEARTBEAT;
    }
    size_t others = messages_since(c, from) - beats;
    assert_true(others >= 499 * 8 && others <= 500 * 8); /* the last answers may not have left yet */
    cluster_free(c);
}

static void cut(struct cluster *c, uint16_t a, uint16_t b) {
    scenario_fault(c,
                   "{\"do\": \"loss\", \"from\": %u, \"to\": %u, \"both\": true, "
                   "\"probability\": 1}",
                   a, b);
}

/* ns until a write that a client begins now is answered. */
static int64_t write_takes(struct cluster *c, int64_t most) {
    struct buffer bytes = {0};
    struct command put = {.operation = COMMAND_PUT, .key = bytes_text("k"), .value = bytes_text("v")};
    int64_t begun = scenario_now(c);
    struct error e;
    uint64_t ticket;
    qrt_result result = {0};
    uint16_t client = c->class->client(c->runtime, NULL);
    command_encode(&put, &bytes);
    assert_int_equal(cluster_submit(c, client, CLIENT_WRITE, bytes_of(bytes.data, bytes.size), &ticket, &e), QRT_OK);
    qrt_status s = cluster_await(c, ticket, begun + most, 0, &result, &e);
    buffer_free(&bytes);
    if (s || result.status) fail_msg("no write within %g ms", (double)most / MS);
    return scenario_now(c) - begun;
}

enum story { QUORUM_LOSS, CONSTRAINED, CHAINED, STORIES };

/* Ng, Haridi and Carbone 2023, section 2: what stays cut while writes must go
 * on. */
static void partition_partially(struct cluster *c, enum story story) {
    uint16_t n = (uint16_t)c->config.options.nodes, leader = scenario_leader(c);
    uint16_t hub = leader == n ? 1 : (uint16_t)(leader + 1);
    struct error e;
    if (story == CONSTRAINED) { /* the hub misses what the others have */
        for (uint16_t i = 1; i <= n; i++)
            if (i != hub) cut(c, hub, i);
        for (int i = 0; i < 5; i++) assert_int_equal(scenario_propose(c, "behind its back", &e), QRT_OK);
        scenario_fault(c, "{\"do\": \"heal\"}");
    }
    for (uint16_t a = 1; a <= n; a++)
        for (uint16_t b = (uint16_t)(a + 1); b <= n; b++) {
            bool with_hub = a == hub || b == hub, with_leader = a == leader || b == leader;
            bool stays = story == CHAINED ? with_hub : with_hub && !(story == CONSTRAINED && with_leader);
            if (!stays) cut(c, a, b);
        }
}

static void test_multi_writes_resume_under_partial_partitions(void **unused) {
    (void)unused;
    static const char *const names[STORIES] = {"quorum loss", "constrained election", "chained"};
    for (enum story story = 0; story < STORIES; story++) {
        int64_t worst = 0;
        for (int seed = 1; seed <= 20; seed++) {
            char options[64];
            snprintf(options, sizeof options, "nodes=%d seed=%d", story == CHAINED ? 3 : 5, seed);
            struct cluster *c = multi_paxos(options);
            struct error e;
            scenario_leader(c);
            assert_int_equal(scenario_propose(c, "before", &e), QRT_OK);
            write_takes(c, SECOND);
            partition_partially(c, story);
            int64_t took = write_takes(c, 4 * 150 * MS);
            if (took > worst) worst = took;
            scenario_run(c, 2 * SECOND); /* and go on */
            write_takes(c, 150 * MS);
            scenario_expect_sound(c, names[story]);
            cluster_free(c);
        }
        print_message("    %s: writes resume within %lld ms\n", names[story], (long long)(worst / MS));
    }
}

/* A node that lacks all that is compacted must lead: it takes a snapshot, and the log after it, from an acceptor. */
static void test_multi_a_node_far_behind_leads(void **unused) {
    (void)unused;
    struct cluster *c = multi_paxos("nodes=3 seed=2 snapshot_threshold=50 snapshot_keep=5 chunk_size=256");
    struct error e;
    uint16_t leader = scenario_leader(c), hub = leader % 3 + 1, other = (uint16_t)(6 - leader - hub);
    cut(c, hub, leader);
    cut(c, hub, other);
    for (int i = 0; i < 140; i++) assert_int_equal(scenario_propose(c, "a value to be kept", &e), QRT_OK);
    assert_true(scenario_node(c, leader).status.first > scenario_node(c, hub).status.last + 1);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", leader);
    scenario_fault(c, "{\"do\": \"heal\"}");
    scenario_run(c, SECOND);
    assert_int_equal(scenario_propose(c, "after", &e), QRT_OK);
    scenario_run(c, SECOND);
    assert_int_equal(scenario_node(c, hub).status.applied, scenario_node(c, other).status.applied);
    assert_true(scenario_events(c, hub, QRT_KIND_RESTORE, 0) > 0);
    scenario_expect_sound(c, "far behind");
    cluster_free(c);
}

/* A member without its disk counts for nothing until it has caught up, and then like any other. */
static void test_multi_a_wiped_member_catches_up(void **unused) {
    (void)unused;
    struct cluster *c = multi_paxos("nodes=3 seed=5");
    struct error e;
    uint16_t leader = scenario_leader(c), wiped = leader % 3 + 1, other = (uint16_t)(6 - leader - wiped);
    assert_int_equal(scenario_propose(c, "before", &e), QRT_OK);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", other);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": %u, \"disk\": \"wiped\"}", wiped);
    scenario_fault(c, "{\"do\": \"restart\", \"node\": %u}", wiped);
    assert_int_not_equal(scenario_propose(c, "with the wiped one alone", &e), QRT_OK);
    assert_int_equal(scenario_node(c, wiped).status.role, QRT_ROLE_RECOVERING);
    scenario_fault(c, "{\"do\": \"restart\", \"node\": %u}", other);
    scenario_leader(c);
    assert_int_equal(scenario_propose(c, "with the other one back", &e), QRT_OK);
    scenario_run(c, SECOND);
    assert_int_equal(scenario_events(c, wiped, QRT_KIND_CAUGHT_UP, 0), 1);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": %u}", other);
    scenario_leader(c);
    assert_int_equal(scenario_propose(c, "with the wiped one again", &e), QRT_OK);
    scenario_expect_sound(c, "a wiped member");
    cluster_free(c);
}

/* Howard and others 2016: promises and acceptances must meet, promises need
 * not. Here two of five choose. */
static void test_multi_flexible_quorums(void **unused) {
    (void)unused;
    struct cluster *c = multi_paxos("nodes=5 seed=6 quorum=flexible:4,2");
    struct error e;
    scenario_leader(c);
    scenario_fault(c, "{\"do\": \"crash\", \"node\": \"follower\"}");
    assert_int_equal(scenario_propose(c, "four are up", &e), QRT_OK);
    scenario_expect_sound(c, "flexible:4,2");
    cluster_free(c);
    c = multi_paxos("nodes=5 seed=6 quorum=flexible:2,4");
    scenario_leader(c);
    assert_int_equal(scenario_propose(c, "two elect", &e), QRT_OK);
    scenario_expect_sound(c, "flexible:2,4");
    cluster_free(c);
}

static void test_multi_states_are_consistent(void **unused) {
    (void)unused;
    struct cluster *c = multi_paxos("nodes=5 seed=9 snapshot_threshold=30 snapshot_keep=4");
    scenario_load(c, "{\"clients\": 4, \"operations\": 2000}");
    scenario_plan(c, "[{\"do\": \"crash\", \"node\": \"leader\", \"every\": 0.7, "
                     "\"for\": 0.3},"
                     " {\"do\": \"loss\", \"probability\": 0.1, \"at\": 0}]");
    scenario_step_soundly(c, SANITIZED ? 3000 : 30000);
    cluster_free(c);
}

static void change(struct cluster *c, const char *directive) {
    scenario_fault(c, "%s", directive);
    scenario_step_soundly(c, 1000);
    cluster_look(c);
}

/* n1 has missed that three voters became five. With one other node it is a majority of the voters that it knows. */
static struct cluster *with_a_laggard(const char *options) {
    struct cluster *c = multi_paxos(options);
    struct error e;
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 1}");
    uint16_t leader = scenario_leader(c), other = (uint16_t)(5 - leader);
    assert_int_equal(scenario_propose(c, "among three", &e), QRT_OK);
    change(c, "{\"do\": \"add\"}");
    change(c, "{\"do\": \"add\"}");
    change(c, "{\"do\": \"promote\", \"node\": [4, 5]}");
    for (int i = 0; i < 12; i++) assert_int_equal(scenario_propose(c, "among five", &e), QRT_OK);
    scenario_fault(c, "{\"do\": \"partition\", \"groups\": [[1, %u], [%u, 4, 5]]}", other, leader);
    assert_int_equal(scenario_propose(c, "without these two", &e), QRT_OK);
    scenario_fault(c, "{\"do\": \"restart\", \"node\": 1}");
    scenario_run(c, SECOND);
    return c;
}

/* Phase 1 tells it of the new voters, by entries or by a snapshot. It does not lead without their promises. */
static void test_multi_a_candidate_asks_the_voters_that_it_learns_of(void **unused) {
    (void)unused;
    for (int snapshots = 0; snapshots < 2; snapshots++) {
        struct cluster *c =
            with_a_laggard(snapshots ? "nodes=3 spares=2 seed=1 snapshot_threshold=5 snapshot_keep=0 chunk_size=64"
                                     : "nodes=3 spares=2 seed=1");
        assert_int_equal(scenario_node(c, 1).status.voters, 5);
        assert_int_equal(scenario_events(c, 1, QRT_KIND_RESTORE, 0), snapshots);
        assert_int_equal(scenario_events(c, 1, QRT_KIND_ROLE, QRT_ROLE_LEADER), 0);
        scenario_expect_sound(c, "a laggard");
        cluster_free(c);
    }
    struct cluster *c = with_a_laggard("nodes=3 spares=2 seed=1 bug=promises-of-old-members");
    assert_int_not_equal(scenario_events(c, 1, QRT_KIND_ROLE, QRT_ROLE_LEADER), 0);
    cluster_free(c);
}

/* A node that was down when it was removed begins no ballot, learns of its removal, and is silent from then on. */
static void test_multi_a_removed_node_does_not_disturb(void **unused) {
    (void)unused;
    struct cluster *c = multi_paxos("nodes=4 spares=1 seed=2");
    struct error e;
    scenario_fault(c, "{\"do\": \"crash\", \"node\": 1}");
    uint16_t leader = scenario_leader(c);
    assert_int_equal(scenario_propose(c, "among four", &e), QRT_OK);
    uint64_t ballot = scenario_node(c, leader).status.term;
    change(c, "{\"do\": \"remove\", \"node\": 1}");
    change(c, "{\"do\": \"restart\", \"node\": 1}");
    assert_int_equal(scenario_node(c, 1).status.voters, 3);
    uint64_t beats = scenario_events(c, 1, QRT_KIND_SEND, WIRE_MULTI_HEARTBEAT);
    scenario_run(c, SECOND);
    assert_int_equal(scenario_events(c, 1, QRT_KIND_SEND, WIRE_MULTI_HEARTBEAT), beats);
    assert_int_equal(scenario_node(c, scenario_leader(c)).status.term, ballot);
    cluster_free(c);
}

/* One percent of the campaign that must be clean. */
static void test_multi_campaigns(void **unused) {
    (void)unused;
    json_t *report = campaigns_run("{\"protocol\": \"multi-paxos\", \"seeds\": %d}", CAMPAIGNS_SEEDS(250));
    campaigns_expect_clean(report);
    json_decref(report);
}

/* Seeds in which no leader was elected. In one, a log differed from the log to adopt only after its first part. In the
 * other, snapshots were superseded before their transfer ended. */
static void test_multi_takes_over_what_comes_in_many_parts(void **unused) {
    (void)unused;
    static const int seeds[] = {7745, 17327};
    for (size_t i = 0; i < sizeof seeds / sizeof *seeds; i++) {
        json_t *report = campaigns_run("{\"protocol\": \"multi-paxos\", \"first\": %d, \"seeds\": 1}", seeds[i]);
        assert_int_equal(json_array_size(json_object_get(report, "stuck")), 0);
        json_decref(report);
    }
}

/* Each published mistake is caught by the property that it names. */
static void test_multi_campaign_catches_every_mistake(void **unused) {
    (void)unused;
    if (SANITIZED) skip();
    for (const struct bug *b = protocol_find("multi-paxos")->campaign->bugs; b->name; b++)
        campaigns_expect_caught("multi-paxos", b->name, b->property, 1000);
}

/* A put on single-decree Paxos gets an error that suggests multi-paxos. */
static void test_multi_is_named_where_there_is_no_store(void **unused) {
    (void)unused;
    struct cluster *c = scenario_new_of("paxos", "nodes=3 seed=1");
    struct command put = {.operation = COMMAND_PUT, .key = bytes_text("k"), .value = bytes_text("v")};
    struct buffer bytes = {0};
    struct error e = {0};
    uint64_t ticket;
    qrt_result result = {0};
    command_encode(&put, &bytes);
    uint16_t client = c->class->client(c->runtime, NULL);
    qrt_status s = cluster_submit(c, client, CLIENT_WRITE, bytes_of(bytes.data, bytes.size), &ticket, &e);
    if (!s) cluster_await(c, ticket, scenario_now(c) + SECOND, 0, &result, &e);
    assert_non_null(strstr(e.text, "multi-paxos"));
    buffer_free(&bytes);
    cluster_free(c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_multi_a_write_costs_two_messages_an_acceptor),
        cmocka_unit_test(test_multi_messages_in_steady_state),
        cmocka_unit_test(test_multi_writes_resume_under_partial_partitions),
        cmocka_unit_test(test_multi_a_node_far_behind_leads),
        cmocka_unit_test(test_multi_a_wiped_member_catches_up),
        cmocka_unit_test(test_multi_flexible_quorums),
        cmocka_unit_test(test_multi_states_are_consistent),
        cmocka_unit_test(test_multi_a_candidate_asks_the_voters_that_it_learns_of),
        cmocka_unit_test(test_multi_a_removed_node_does_not_disturb),
        slow(cmocka_unit_test(test_multi_campaigns)),
        cmocka_unit_test(test_multi_takes_over_what_comes_in_many_parts),
        slow(cmocka_unit_test(test_multi_campaign_catches_every_mistake)),
        cmocka_unit_test(test_multi_is_named_where_there_is_no_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
