/* A simulated follower whose disk has room for its log, but not for a peer's snapshot (invariant 4 of node/host.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "runtime/sim/sim.h"
#include "support/captures.h"
#include "support/scenario.h"

#define LOAD "{\"clients\": 2, \"operations\": 0, \"keys\": 30, \"timeout\": 0.5, \"think\": 0.01}"
#define OFTEN "snapshot_threshold=10 snapshot_keep=0 snapshot_bytes=4096"

static struct host *host_of(struct cluster *c, uint16_t node) {
    return &((struct sim *)c->runtime)->nodes[node].host;
}

static void act_on(struct cluster *c, const char *verb, uint16_t node) {
    scenario_fault(c, "{\"do\": \"%s\", \"node\": %u}", verb, node);
}

/* The fault `fill` tells the host at once, which then takes no snapshot. So the disk fills without it first. */
static void restart_without_room(struct cluster *c, uint16_t node) {
    act_on(c, "restart", node);
    struct disk *disk = store_disk(host_of(c, node)->store);
    disk->class->fill(disk, true);
    scenario_run(c, SECOND / 2);
    act_on(c, "fill", node);
    assert_true(scenario_node(c, node).up);
    assert_true(scenario_node(c, node).full);
    assert_true(host_of(c, node)->lacking_room > 0);
}

static struct cluster *begin(const char *protocol, const char *options) {
    struct cluster *c = scenario_new_of(protocol, options);
    act_on(c, "crash", 3);
    scenario_load(c, LOAD);
    scenario_run(c, 2 * SECOND);
    restart_without_room(c, 3);
    return c;
}

static void catch_up(struct cluster *c) {
    uint64_t target = scenario_node(c, 1).status.commit;
    act_on(c, "free", 3);
    scenario_run(c, SECOND);
    assert_false(scenario_node(c, 3).full);
    assert_true(scenario_node(c, 3).status.saved > 0);
    assert_true(scenario_node(c, 3).status.applied >= target);
    scenario_expect_sound(c, "no room for a snapshot");
}

static void wait_and_catch_up(const char *protocol) {
    char options[256];
    snprintf(options, sizeof options, "nodes=3 seed=1 " OFTEN " capture=%s", captures_folder);
    struct cluster *c = begin(protocol, options);
    for (uint64_t starts = 1; starts <= 2; starts++) {
        uint64_t dropped = scenario_node(c, 3).counts.disk_dropped, commit = scenario_node(c, 1).status.commit;
        scenario_step_soundly(c, 2000);
        assert_true(scenario_node(c, 1).status.commit > commit);
        assert_int_equal(scenario_node(c, 3).counts.disk_dropped, dropped); /* nothing is sent again */
        assert_int_equal(scenario_events(c, 3, QRT_KIND_RESTORE, 0), starts);
        assert_int_equal(scenario_node(c, 3).status.applied, 0);
        assert_int_equal(scenario_events(c, 3, QRT_KIND_ACK, 0), 0);
        if (starts == 2) break;
        act_on(c, "crash", 3);
        act_on(c, "free", 3);
        restart_without_room(c, 3);
    }
    catch_up(c);
    cluster_free(c);
    struct capture_replay *r = captures_replayed();
    for (size_t k = 0; k < r->replay->nodes[3].incarnations.count; k++)
        if (r->replay->nodes[3].incarnations.at[k].differs) fail_msg("%s", capture_replay_report(r));
    assert_int_equal(r->replay->nodes[3].incarnations.count, 3);
    assert_int_equal(r->replay->gaps, 0);
    capture_replay_free(r);
}

static void test_snapshot_waits_for_room_in_raft(void **state) {
    (void)state;
    wait_and_catch_up("raft");
}

static void test_snapshot_waits_for_room_in_multi_paxos(void **state) {
    (void)state;
    wait_and_catch_up("multi-paxos");
}

/* Terms and votes that the node stores while it waits must outlive the snapshot, whose own are older. */
static void test_snapshot_waits_through_elections(void **state) {
    (void)state;
    for (int i = 0; i < 6; i++) {
        char options[128];
        snprintf(options, sizeof options, "nodes=3 seed=%d " OFTEN, 1 + i / 2);
        struct cluster *c = begin(i % 2 ? "multi-paxos" : "raft", options);
        uint16_t leader = scenario_leader(c);
        uint64_t term = scenario_node(c, 3).status.term;
        act_on(c, "crash", leader);
        assert_int_equal(scenario_leader(c), 3 - leader); /* with the vote of n3 */
        act_on(c, "restart", leader);
        scenario_run(c, SECOND / 2);
        assert_true(scenario_node(c, 3).status.term > term);
        term = scenario_node(c, 3).status.term;
        act_on(c, "free", 3);
        act_on(c, "crash", 3);
        act_on(c, "restart", 3);
        assert_true(scenario_node(c, 3).status.saved > 0);
        assert_int_equal(scenario_node(c, 3).status.term, term);
        catch_up(c);
        cluster_free(c);
    }
}

/* A new leader has a newer snapshot, and sends it only once the first one is saved. */
static void test_snapshot_of_a_new_leader_waits_too(void **state) {
    (void)state;
    struct cluster *c = begin("raft", "nodes=3 seed=1 chunk_size=64 " OFTEN);
    act_on(c, "transfer", (uint16_t)(3 - scenario_leader(c)));
    scenario_run(c, SECOND);
    uint64_t dropped = scenario_node(c, 3).counts.disk_dropped;
    scenario_run(c, SECOND);
    assert_true(dropped > 0);
    assert_int_equal(scenario_node(c, 3).counts.disk_dropped, dropped);
    catch_up(c);
    assert_true(scenario_events(c, 3, QRT_KIND_RESTORE, 0) > 1);
    cluster_free(c);
}

/* Two snapshots must arrive together, because a full node drops the chunks of a second one. Few seeds have that. */
static struct cluster *begin_with_two_waiting(void) {
    for (int seed = 1;; seed++) {
        char options[160];
        assert_true(seed <= 200);
        snprintf(options, sizeof options, "nodes=3 shards=3 seed=%d jitter=0 disk_jitter=0 " OFTEN, seed);
        struct cluster *c = begin("raft", options);
        if (host_of(c, 3)->lacking_room > 1) return c;
        cluster_free(c);
    }
}

static void test_snapshots_of_shards_wait_together(void **state) {
    (void)state;
    struct cluster *c = begin_with_two_waiting();
    act_on(c, "pause", 3);
    act_on(c, "free", 3);
    act_on(c, "resume", 3);
    catch_up(c);
    cluster_free(c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_snapshot_waits_for_room_in_raft, captures_setup, captures_teardown),
        cmocka_unit_test_setup_teardown(test_snapshot_waits_for_room_in_multi_paxos, captures_setup, captures_teardown),
        cmocka_unit_test(test_snapshot_waits_through_elections),
        cmocka_unit_test(test_snapshot_of_a_new_leader_waits_too),
        cmocka_unit_test(test_snapshots_of_shards_wait_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
