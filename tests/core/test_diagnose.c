/* Diagnosis from the nodes' reports alone: which nodes or links are blamed for missing heartbeats, with the fewest
 * culprits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "detect/diagnose.h"

#define INTERVAL 20000000

static struct node_report reports[DIAGNOSE_NODES + 1];
static uint16_t nodes;

static void begin(uint16_t count) {
    nodes = count;
    memset(reports, 0, sizeof reports);
    for (uint16_t i = 1; i <= count; i++) reports[i].there = true;
}

static void cut(uint16_t from, uint16_t to) {
    reports[to].of[from] = (struct hearing){.suspected = true, .silent = 10};
}

static void late(uint16_t from, uint16_t to, int32_t ms) {
    reports[to].of[from].late_us = ms * 1000;
}

static void expect(const char *text) {
    struct finding found[8];
    char all[8 * DIAGNOSE_TEXT] = "";
    size_t count = diagnose(reports, nodes, INTERVAL, found, 8);
    for (size_t i = 0; i < count; i++) {
        strcat(all, found[i].text);
        strcat(all, "\n");
    }
    assert_string_equal(all, text);
}

static void test_nothing_is_wrong(void **state) {
    (void)state;
    begin(5);
    late(1, 2, 8); /* a timer that rings late */
    reports[3].of[4] = (struct hearing){.suspected = true, .silent = 1};
    reports[4].of[3] = (struct hearing){.lost = 30, .gaps = 1}; /* an outage that is over */
    reports[5].clock_ns = 4000000;
    reports[1].of[5] = (struct hearing){.lost = 12, .gaps = 9};
    reports[5].of[5].lost = 11; /* which n5 never sent */
    expect("");
}

/* A dead node and a cut-off node look the same to the others, so the diagnosis is the same, whatever the node itself
 * reports. */
static void test_dead_and_cut_off_are_one_answer(void **state) {
    (void)state;
    static const char says[] =
        "n3 is down, or cut off from all others: no heartbeat from it reaches n1, n2, n4 and n5\n";
    begin(5);
    for (uint16_t i = 1; i <= 5; i++)
        if (i != 3) cut(3, i);
    expect(says); /* it hears the others */
    for (uint16_t i = 1; i <= 5; i++)
        if (i != 3) cut(i, 3);
    expect(says); /* nor does it hear them */
    reports[3] = (struct node_report){0};
    expect(says);
}

static void test_the_last_one_knows_who_is_gone(void **state) {
    (void)state;
    begin(3);
    reports[2].there = reports[3].there = false;
    cut(2, 1);
    cut(3, 1);
    expect("n2 is down, or cut off from all others: no heartbeat from it reaches n1\n"
           "n3 is down, or cut off from all others: no heartbeat from it reaches n1\n");
}

static void test_links_have_a_direction(void **state) {
    (void)state;
    begin(5);
    cut(2, 4);
    expect("messages from n2 to n4 are lost; messages the other way arrive\n");
    cut(4, 2);
    expect("the link between n2 and n4 is cut: no message arrives either way\n");
    begin(5);
    for (uint16_t i = 1; i <= 5; i++)
        if (i != 3) cut(i, 3);
    expect("messages to n3 are lost: it receives none, but others receive its messages\n");
    begin(5);
    for (uint16_t i = 1; i <= 2; i++)
        for (uint16_t k = 3; k <= 5; k++) cut(i, k), cut(k, i);
    expect("n1 and n2 are cut off from n3, n4 and n5: no message arrives either way\n");
}

static void test_slowness_is_laid_to_the_fewest(void **state) {
    (void)state;
    begin(5);
    for (uint16_t i = 1; i <= 5; i++)
        if (i != 3) late(i, 3, 40);
    late(1, 4, 60);
    expect("n3 is slow: heartbeats arrive 40 ms later than before, on every link to it\n"
           "the link from n1 to n4 is slow: heartbeats arrive 60 ms later than before\n");
    begin(5);
    for (uint16_t i = 1; i <= 5; i++)
        if (i != 3) late(3, i, 40);
    expect("n3 is slow: heartbeats arrive 40 ms later than before, on every link from it\n");
    begin(5);
    reports[1].of[2] = (struct hearing){.lost = 20, .gaps = 10};
    expect("the link from n2 to n1 loses messages: 20 of 64 heartbeats are missing\n");
}

/* Heartbeats come 15 ms late on all links from n3. Its own report tells whether its timer is the cause. */
static void test_a_late_timer_is_no_slow_link(void **state) {
    (void)state;
    begin(3);
    late(3, 1, 15);
    late(3, 2, 15);
    expect(""); /* it does not say */
    late(3, 3, 14);
    expect("");
    late(3, 3, 1);
    expect("n3 is slow: heartbeats arrive 14 ms later than before, on every link from it\n");
}

static void test_what_nodes_say_of_themselves(void **state) {
    (void)state;
    begin(4);
    reports[2].full = true;
    reports[4].clock_ns = -80000000;
    expect("n2 reports that its disk is full\nthe clock of n4 is wrong: 80 ms behind the others'\n");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nothing_is_wrong),
        cmocka_unit_test(test_dead_and_cut_off_are_one_answer),
        cmocka_unit_test(test_the_last_one_knows_who_is_gone),
        cmocka_unit_test(test_links_have_a_direction),
        cmocka_unit_test(test_slowness_is_laid_to_the_fewest),
        cmocka_unit_test(test_a_late_timer_is_no_slow_link),
        cmocka_unit_test(test_what_nodes_say_of_themselves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
