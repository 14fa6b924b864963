/* Successors in Raft: new members with higher ids take the places of removed members. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "support/raft_net.h"

/* Four places. */
static struct net *led_by_1(uint16_t spares, const char *const *options) {
    struct net_setup setup = {.count = 4, .spares = spares, .seed = 7, .options = options, .succession = true};
    struct net *n = net_new(&setup);
    net_elect(n, 1);
    return n;
}

static void finish(struct net *n) {
    assert_string_equal(n->broken, "");
    net_free(n);
}

static void beat(struct net *n) {
    net_settle(n);
    net_timer(n, net_leader(n), RAFT_TIMER_HEARTBEAT);
    net_settle(n);
}

static void change(struct net *n, uint8_t what, uint16_t whom) {
    assert_true(net_run(n, 1000, net_agreed));
    assert_int_equal(net_change(n, net_leader(n), what, whom), QRT_OK);
    beat(n);
}

static void replace(struct net *n, uint16_t old, uint16_t new) {
    change(n, CHANGE_REMOVE, old);
    change(n, CHANGE_ADD, new);
    change(n, CHANGE_PROMOTE, new);
}

static const struct configuration *config_of(struct net *n, uint16_t node) {
    return &net_raft(n, node)->config;
}

static qrt_status refused(struct net *n, uint8_t what, uint16_t whom) {
    struct error e;
    return raft_refuses(net_raft(n, 1), &(struct wish){what, 1, {whom}}, &e);
}

static void test_each_number_has_its_place_once(void **state) {
    (void)state;
    struct net *n = led_by_1(1, NULL);
    assert_int_equal(refused(n, CHANGE_ADD, 0), QRT_ENOTFOUND);
    assert_int_equal(refused(n, CHANGE_ADD, NODE_LAST + 1), QRT_ENOTFOUND);
    assert_int_equal(refused(n, CHANGE_ADD, 7), QRT_EINVAL); /* 3 has its place */
    assert_int_equal(refused(n, CHANGE_ADD, 8), QRT_OK);     /* that place was never used */
    assert_int_equal(refused(n, CHANGE_REMOVE, 7), QRT_ENOTFOUND);
    change(n, CHANGE_REMOVE, 3);
    change(n, CHANGE_ADD, 7);
    assert_int_equal(config_of(n, 2)->nodes[2], 7);
    assert_int_equal(refused(n, CHANGE_ADD, 3), QRT_EINVAL);
    assert_int_equal(refused(n, CHANGE_PROMOTE, 3), QRT_EINVAL);
    assert_int_equal(refused(n, CHANGE_LEADER, 3), QRT_ENOTFOUND);
    assert_int_equal(refused(n, CHANGE_ADD, 11), QRT_EINVAL);
    change(n, CHANGE_REMOVE, 7);
    assert_int_equal(refused(n, CHANGE_ADD, 7), QRT_EINVAL);
    assert_int_equal(refused(n, CHANGE_ADD, 11), QRT_OK);
    assert_int_equal(refused(n, CHANGE_ADD, NODE_LAST), QRT_OK);
    finish(n);
}

/* A removed member counts for nothing, even if it acknowledges every entry and votes. */
static void test_who_was_there_before_counts_for_nothing(void **state) {
    (void)state;
    struct net *n = led_by_1(1, NULL);
    replace(n, 3, 7);
    struct raft *r = net_raft(n, 1);
    net_cut(n, 2, true);
    net_cut(n, 7, true);
    uint64_t before = r->commit;
    net_propose(n, 1, "x");
    struct message all = {.kind = WIRE_APPEND_REPLY};
    all.as.append_reply = (struct wire_append_reply){
        .term = r->term, .match = r->log.last, .round = r->round, .success = 1, .counts = RAFT_COUNTS};
    net_inject(n, 1, &all, 3);
    assert_int_equal(r->commit, before);
    net_inject(n, 1, &all, 7);
    assert_int_equal(r->commit, before + 1);

    net_time_out(n, 2);
    uint64_t term = net_raft(n, 2)->term;
    struct message yes = {.kind = WIRE_VOTE_REPLY};
    yes.as.vote_reply = (struct wire_vote_reply){.term = term + 1, .pre = 1, .granted = 1};
    net_inject(n, 2, &yes, 3);
    assert_int_equal(net_raft(n, 2)->role, QRT_ROLE_PRE_CANDIDATE);
    net_inject(n, 2, &yes, 7);
    assert_int_equal(net_raft(n, 2)->role, QRT_ROLE_CANDIDATE);

    struct message wish = {.kind = WIRE_VOTE_REQUEST};
    wish.as.vote_request = (struct wire_vote_request){.term = 99, .last_index = 99, .last_term = 98};
    r->leader = 0; /* no current leader to stay loyal to */
    r->role = QRT_ROLE_FOLLOWER;
    net_inject(n, 1, &wish, 3);
    assert_true(r->term < 99);
    net_inject(n, 1, &wish, 11); /* n11 may have been added since */
    assert_int_equal(r->term, 99);
    finish(n);
}

/* If the entry that added a successor is truncated, its place is free again. */
static void test_a_successor_goes_when_it_is_truncated(void **state) {
    (void)state;
    struct net *n = led_by_1(0, NULL);
    change(n, CHANGE_REMOVE, 3);
    assert_int_equal(net_change(n, 1, CHANGE_ADD, 7), QRT_OK);
    while (config_of(n, 1)->nodes[2] == 3) net_deliver(n, 0);
    assert_true(set_has(&config_of(n, 1)->learners, 2));
    net_drop_all(n);
    net_cut(n, 1, true);
    net_elect(n, 2);
    net_heal(n);
    beat(n);
    assert_int_equal(config_of(n, 1)->nodes[2], 3);
    assert_true(set_has(&config_of(n, 1)->gone, 2));
    change(n, CHANGE_ADD, 7);
    assert_int_equal(config_of(n, 1)->nodes[2], 7);
    finish(n);
}

/* A rolling replacement of hosts: a new member joins and the oldest leaves, even if it is the leader. */
static void test_all_are_replaced_again_and_again(void **state) {
    (void)state;
    static const char *const small[] = {"snapshot_threshold", "9", "snapshot_keep", "2", NULL};
    struct net *n = led_by_1(1, small);
    for (uint16_t new = 4; new <= NET_NODES; new++) {
        net_propose(n, net_leader(n), "x");
        change(n, CHANGE_ADD, new);
        change(n, CHANGE_PROMOTE, new);
        change(n, CHANGE_REMOVE, new - 3);
        assert_true(net_run(n, 1000, net_agreed));
        net_crash(n, new - 3, NET_KEPT);
        net_crash(n, new, NET_UNSYNCED_LOST);
        net_start(n, new);
        assert_true(net_run(n, 1000, net_agreed));
        assert_int_equal(config_of(n, new)->nodes[node_place(new, 4) - 1], new);
        assert_int_equal(set_count(&config_of(n, new)->voters), 3);
    }
    assert_true(n->restores > 100);
    finish(n);
}

static bool caught_up(struct net *n) {
    return n->caught_up && net_agreed(n);
}

/* Only some places have a member. A wiped node knows only the founders, asks them, and catches up from the current
 * leader. */
static void test_who_catches_up_asks_only_who_takes_part(void **state) {
    (void)state;
    struct net *n = led_by_1(1, NULL);
    for (uint16_t new = 4; new <= 5; new++) {
        uint16_t old = new == 4 ? 1 : 3;
        change(n, CHANGE_ADD, new);
        change(n, CHANGE_PROMOTE, new);
        change(n, CHANGE_REMOVE, old);
        assert_true(net_run(n, 1000, net_agreed));
        net_crash(n, old, NET_KEPT);
    }
    net_crash(n, 2, NET_WIPED);
    net_drop_all(n);
    net_start(n, 2);
    assert_int_equal(net_count(n, WIRE_RECOVER_REQUEST, 2, 0), 2); /* of the four places */
    assert_true(net_run(n, 1000, caught_up));
    finish(n);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_number_has_its_place_once),
        cmocka_unit_test(test_who_was_there_before_counts_for_nothing),
        cmocka_unit_test(test_a_successor_goes_when_it_is_truncated),
        cmocka_unit_test(test_all_are_replaced_again_and_again),
        cmocka_unit_test(test_who_catches_up_asks_only_who_takes_part),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
