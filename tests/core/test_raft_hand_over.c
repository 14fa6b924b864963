/* Leadership transfer in Raft, rule by rule (Ongaro 2014, 3.10). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "support/raft_net.h"

static struct net *led_by_1(uint16_t count) {
    struct net_setup setup = {.count = count, .seed = 7};
    struct net *n = net_new(&setup);
    net_elect(n, 1);
    return n;
}

static void finish(struct net *n) {
    assert_string_equal(n->broken, "");
    net_free(n);
}

static void ask(struct net *n, uint16_t leader, uint16_t to) {
    assert_int_equal(net_change(n, leader, CHANGE_LEADER, to), QRT_OK);
}

static qrt_status refusal(struct net *n, uint16_t node, uint16_t to) {
    struct error e = {0};
    qrt_status status = raft_refuses(net_raft(n, node), &(struct wish){CHANGE_LEADER, to != 0, {to}}, &e);
    assert_int_equal(status, e.status);
    assert_true(!status || e.text[0]);
    return status;
}

/* No timer fires: nodes vote for the successor even though they have just heard the old leader. */
static void test_the_successor_is_elected_at_once(void **state) {
    (void)state;
    struct net *n = led_by_1(5);
    net_propose(n, 1, "x");
    ask(n, 1, 4);
    net_settle(n);
    assert_int_equal(net_raft(n, 4)->role, QRT_ROLE_LEADER);
    assert_int_equal(net_raft(n, 4)->term, 2);
    assert_int_equal(net_raft(n, 1)->leader, 4);
    assert_false(net_raft(n, 1)->yields);
    net_timer(n, 4, RAFT_TIMER_HEARTBEAT); /* which tells the others what is committed */
    net_settle(n);
    assert_int_equal(net_raft(n, 1)->applied, 3); /* two first entries, and what was proposed */
    finish(n);
}

static void test_nothing_is_proposed_while_the_successor_catches_up(void **state) {
    (void)state;
    struct net *n = led_by_1(3);
    net_cut(n, 3, true);
    net_propose(n, 1, "x");
    net_settle(n);
    ask(n, 1, 3);
    net_settle(n);
    net_propose(n, 1, "y");
    assert_int_equal(n->replies[-QRT_ENOTLEADER], 1);
    assert_int_equal(n->last_reply.peer, 3);
    assert_int_equal(refusal(n, 1, 2), QRT_EBUSY);
    net_heal(n);
    net_timer(n, 1, RAFT_TIMER_HEARTBEAT); /* which finds out what it lacks */
    net_settle(n);
    assert_int_equal(net_raft(n, 3)->role, QRT_ROLE_LEADER);
    finish(n);
}

static void test_a_leader_gives_up_after_an_election_timeout(void **state) {
    (void)state;
    struct net *n = led_by_1(3);
    net_cut(n, 3, true);
    ask(n, 1, 3);
    net_settle(n);
    assert_int_equal(n->nodes[1].timers[RAFT_TIMER_HAND_OVER], n->clock + n->options.election_timeout);
    net_timer(n, 1, RAFT_TIMER_HAND_OVER);
    uint64_t before = net_raft(n, 1)->commit;
    net_propose(n, 1, "x");
    net_settle(n);
    assert_int_equal(net_raft(n, 1)->role, QRT_ROLE_LEADER);
    assert_int_equal(net_raft(n, 1)->commit, before + 1);
    net_heal(n);
    net_timer(n, 1, RAFT_TIMER_HEARTBEAT); /* the transfer has been cancelled by now */
    net_settle(n);
    assert_int_equal(net_raft(n, 1)->role, QRT_ROLE_LEADER);
    finish(n);
}

/* No successor is named. A silent follower is not chosen, although its log was complete when it was last heard. */
static void test_whoever_answers_first_takes_over(void **state) {
    (void)state;
    struct net *n = led_by_1(3);
    net_cut(n, 2, true);
    ask(n, 1, 0);
    net_settle(n);
    assert_int_equal(net_raft(n, 3)->role, QRT_ROLE_LEADER);
    finish(n);
}

/* The hand-over message is delayed while another leader is elected. Its receiver campaigns for a term that is already
 * decided, and loses. */
static void test_a_late_order_deposes_nobody(void **state) {
    (void)state;
    struct net *n = led_by_1(5);
    ask(n, 1, 4);
    net_deliver_kind(n, WIRE_APPEND_REQUEST, 1, 4);
    net_deliver_kind(n, WIRE_APPEND_REPLY, 4, 1);
    assert_int_equal(net_raft(n, 1)->role, QRT_ROLE_FOLLOWER);
    assert_int_equal(net_count(n, WIRE_HAND_OVER, 1, 4), 1);
    struct net_frame late = {0};
    for (size_t i = 0; i < n->frames.count; i++)
        if (n->frames.at[i].data.data[9] == WIRE_HAND_OVER && n->frames.at[i].to == 4) late = n->frames.at[i];
    uint8_t order[128];
    size_t size = late.data.size;
    memcpy(order, late.data.data, size);
    net_drop_all(n);
    net_cut(n, 4, true);
    n->clock += 2 * n->options.election_timeout;
    net_elect(n, 2);
    uint64_t term = net_raft(n, 2)->term;
    net_heal(n);
    struct message m;
    assert_true(wire_decode_unsealed(bytes_of(order, size), &m));
    net_inject(n, 4, &m, 1);
    assert_int_equal(net_raft(n, 4)->role, QRT_ROLE_CANDIDATE);
    net_settle(n);
    assert_int_equal(net_raft(n, 2)->role, QRT_ROLE_LEADER);
    assert_int_equal(net_raft(n, 2)->term, term);
    net_inject(n, 2, &m, 1); /* nor does a leader listen to it */
    assert_int_equal(net_raft(n, 2)->role, QRT_ROLE_LEADER);
    finish(n);
}

/* The successor runs a release that does not know the hand-over message: the others elect a leader as after a crash. */
static void test_an_order_that_nobody_knows_costs_an_election(void **state) {
    (void)state;
    struct net *n = led_by_1(3);
    ask(n, 1, 2);
    while (!net_count(n, WIRE_HAND_OVER, 0, 0)) net_deliver(n, 0);
    for (size_t i = n->frames.count; i-- > 0;)
        if (n->frames.at[i].data.data[9] == WIRE_HAND_OVER) net_drop(n, i);
    net_settle(n);
    assert_int_equal(net_leader(n), 0);
    assert_true(net_run(n, 100, net_agreed));
    finish(n);
}

static void test_refusals_say_why(void **state) {
    (void)state;
    struct net *n = led_by_1(3);
    assert_int_equal(refusal(n, 2, 3), QRT_ENOTLEADER);
    assert_int_equal(refusal(n, 1, 1), QRT_EINVAL);
    assert_int_equal(refusal(n, 1, 9), QRT_ENOTFOUND);
    struct event e = {.kind = EVENT_ROOM};
    e.as.room.full = true;
    net_step(n, 3, &e);
    net_timer(n, 1, RAFT_TIMER_HEARTBEAT);
    net_settle(n);
    assert_int_equal(refusal(n, 1, 3), QRT_EFULL);
    finish(n);
    struct net_setup alone = {.count = 1, .seed = 7};
    n = net_new(&alone);
    net_elect(n, 1);
    assert_int_equal(refusal(n, 1, 0), QRT_EINVAL);
    finish(n);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_successor_is_elected_at_once),
        cmocka_unit_test(test_nothing_is_proposed_while_the_successor_catches_up),
        cmocka_unit_test(test_a_leader_gives_up_after_an_election_timeout),
        cmocka_unit_test(test_whoever_answers_first_takes_over),
        cmocka_unit_test(test_a_late_order_deposes_nobody),
        cmocka_unit_test(test_an_order_that_nobody_knows_costs_an_election),
        cmocka_unit_test(test_refusals_say_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
