/* Raft's membership and its changes, rule by rule (Ongaro 2014, 4). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "support/raft_net.h"

static struct net *led_by_1(uint16_t voters, uint16_t spares, const char *const *options) {
    struct net_setup setup = {.count = (uint16_t)(voters + spares), .spares = spares, .seed = 7, .options = options};
    struct net *n = net_new(&setup);
    net_elect(n, 1);
    return n;
}

static void finish(struct net *n) {
    assert_string_equal(n->broken, "");
    net_free(n);
}

static void change(struct net *n, uint16_t leader, uint8_t what, uint16_t whom) {
    assert_int_equal(net_change(n, leader, what, whom), QRT_OK);
    net_settle(n);
    net_timer(n, leader, RAFT_TIMER_HEARTBEAT);
    net_settle(n);
}

static uint64_t voters(struct net *n, uint16_t node) {
    return net_raft(n, node)->config.voters.words[0];
}

/* 4.2.1: a learner has everything and decides nothing, until it has caught up and is promoted. */
static void test_a_learner_counts_once_it_is_promoted(void **state) {
    (void)state;
    struct net *n = led_by_1(3, 1, NULL);
    change(n, 1, CHANGE_ADD, 4);
    assert_int_equal(n->nodes[4].applied, net_raft(n, 1)->commit);
    assert_int_equal(voters(n, 1), 7);
    net_cut(n, 2, true);
    net_cut(n, 3, true);
    uint64_t before = net_raft(n, 1)->commit;
    net_propose(n, 1, "x");
    net_settle(n);
    assert_int_equal(net_raft(n, 1)->commit, before); /* 1 and 4 have it */
    net_heal(n);
    net_timer(n, 1, RAFT_TIMER_HEARTBEAT);
    net_settle(n);
    change(n, 1, CHANGE_PROMOTE, 4);
    assert_int_equal(voters(n, 4), 15);
    net_cut(n, 2, true);
    before = net_raft(n, 1)->commit;
    net_propose(n, 1, "y");
    net_settle(n);
    assert_int_equal(net_raft(n, 1)->commit, before + 1); /* three of four */
    finish(n);
}

/* 4.1: a configuration takes effect when it is appended. If it is truncated, the previous one applies again. */
static void test_a_configuration_falls_back_when_it_is_truncated(void **state) {
    (void)state;
    struct net *n = led_by_1(3, 1, NULL);
    assert_int_equal(net_change(n, 1, CHANGE_REMOVE, 3), QRT_OK);
    while (voters(n, 1) == 7) net_deliver(n, 0);
    net_drop_all(n);
    assert_int_equal(voters(n, 1), 3);
    assert_int_equal(net_change(n, 1, CHANGE_ADD, 4), QRT_EBUSY);
    net_cut(n, 1, true);
    net_elect(n, 2);
    net_heal(n);
    net_timer(n, 2, RAFT_TIMER_HEARTBEAT);
    net_settle(n);
    assert_int_equal(voters(n, 1), 7);
    assert_int_equal(voters(n, 2), 7);
    finish(n);
}

/* 4.3: several at once go through a joint configuration, which needs a majority of the old ones too. */
static void test_several_at_once_need_both_majorities(void **state) {
    (void)state;
    struct net *n = led_by_1(3, 2, NULL);
    change(n, 1, CHANGE_ADD, 4);
    change(n, 1, CHANGE_ADD, 5);
    struct wish two = {CHANGE_PROMOTE, 2, {4, 5}};
    assert_int_equal(net_change_all(n, 1, &two), QRT_OK);
    while (voters(n, 1) == 7) net_deliver(n, 0);
    assert_int_equal(net_raft(n, 1)->config.before.words[0], 7);
    net_cut(n, 2, true);
    net_cut(n, 3, true);
    uint64_t before = net_raft(n, 1)->commit;
    net_timer(n, 1, RAFT_TIMER_HEARTBEAT);
    net_settle(n);
    assert_int_equal(net_raft(n, 1)->commit, before); /* three of five, but one of the three */
    net_heal(n);
    net_timer(n, 1, RAFT_TIMER_HEARTBEAT);
    net_settle(n);
    net_timer(n, 1, RAFT_TIMER_HEARTBEAT);
    net_settle(n);
    assert_int_equal(voters(n, 3), 31);
    assert_true(set_is_empty(&net_raft(n, 3)->config.before));
    finish(n);
}

/* 4.2.2: a removed leader leads until its removal is committed, and then transfers leadership. */
static void test_a_leader_that_is_removed_hands_on(void **state) {
    (void)state;
    struct net *n = led_by_1(3, 1, NULL);
    change(n, 1, CHANGE_REMOVE, 1);
    uint16_t leader = net_leader(n);
    assert_true(leader == 2 || leader == 3);
    assert_int_equal(voters(n, leader), 6);
    uint64_t term = net_raft(n, leader)->term;
    for (int i = 0; i < 5; i++) { /* it starts no more elections */
        net_time_out(n, 1);
        net_settle(n);
    }
    assert_int_equal(net_raft(n, leader)->term, term);
    finish(n);
}

/* The configuration is stored in snapshots, and is recovered from them and from the log. */
static void test_snapshots_and_restarts_keep_it(void **state) {
    (void)state;
    static const char *const small[] = {"snapshot_threshold", "5", "snapshot_keep", "0", NULL};
    struct net *n = led_by_1(3, 2, small);
    change(n, 1, CHANGE_ADD, 4);
    change(n, 1, CHANGE_PROMOTE, 4);
    for (int i = 0; i < 12; i++) net_propose(n, 1, "x");
    net_settle(n);
    assert_true(net_raft(n, 1)->log.base > net_raft(n, 1)->config.index);
    change(n, 1, CHANGE_ADD, 5); /* by a snapshot, as nothing else is left */
    assert_true(n->restores > 0);
    assert_int_equal(voters(n, 5), 15);
    for (uint16_t i = 1; i <= 5; i++) {
        net_crash(n, i, NET_UNSYNCED_LOST);
        net_start(n, i);
        assert_int_equal(voters(n, i), 15);
        assert_int_equal(net_raft(n, i)->config.learners.words[0], 16);
    }
    finish(n);
}

static void test_refusals(void **state) {
    (void)state;
    struct net *n = led_by_1(3, 1, NULL);
    struct wish all = {CHANGE_REMOVE, 3, {1, 2, 3}};
    assert_int_equal(net_change(n, 2, CHANGE_ADD, 4), QRT_ENOTLEADER);
    assert_int_equal(net_change(n, 1, CHANGE_ADD, 9), QRT_ENOTFOUND);
    assert_int_equal(net_change(n, 1, CHANGE_ADD, 2), QRT_EINVAL);
    assert_int_equal(net_change(n, 1, CHANGE_PROMOTE, 4), QRT_ENOTFOUND);
    assert_int_equal(net_change_all(n, 1, &all), QRT_EINVAL);
    change(n, 1, CHANGE_ADD, 4);
    assert_int_equal(net_change(n, 1, CHANGE_LEADER, 4), QRT_EINVAL);
    change(n, 1, CHANGE_REMOVE, 4);
    assert_int_equal(net_change(n, 1, CHANGE_ADD, 4), QRT_EINVAL);
    net_raft(n, 1)->commit = net_raft(n, 1)->term_start - 1; /* as just after an election */
    assert_int_equal(net_change(n, 1, CHANGE_REMOVE, 2), QRT_ENOLEADER);
    net_raft(n, 1)->commit = net_raft(n, 1)->log.last;
    finish(n);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_learner_counts_once_it_is_promoted),
        cmocka_unit_test(test_a_configuration_falls_back_when_it_is_truncated),
        cmocka_unit_test(test_several_at_once_need_both_majorities),
        cmocka_unit_test(test_a_leader_that_is_removed_hands_on),
        cmocka_unit_test(test_snapshots_and_restarts_keep_it),
        cmocka_unit_test(test_refusals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
