/* Quorum rules against brute force over all sets of nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/memory.h"
#include "protocol/quorum_rules.h"

static struct quorum_rule rule_of(const char *text, uint32_t nodes) {
    struct quorum_rule rule;
    struct error e = {0};
    if (quorum_rule_parse(text, nodes, &rule, &e)) fail_msg("%s of %u: %s", text, nodes, e.text);
    return rule;
}

static bool set_met(const struct quorum_rule *rule, enum quorum_phase phase, unsigned set) {
    return quorum_rule_met(rule, phase, (uint64_t[QUORUM_WORDS]){set});
}

/* The two-thirds rule needs 2f+1 of 3f+1, and tolerates floor(n/3) crashes and floor((n-1)/3) Byzantine nodes. A
 * majority tolerates floor((n-1)/2) crashes. */
static void test_quorum_closed_forms(void **state) {
    (void)state;
    for (uint32_t n = 1; n <= QUORUM_NODES_MAX; n++) {
        struct quorum_rule byzantine = rule_of("two-thirds", n), majority = rule_of("majority", n);
        struct quorum_report b = quorum_rule_report(&byzantine), m = quorum_rule_report(&majority);
        assert_int_equal(b.write, (2 * n + 2) / 3);
        assert_int_equal(b.crashes, n / 3);
        assert_int_equal(quorum_rule_byzantine(&byzantine), (n - 1) / 3);
        assert_int_equal(m.write, n / 2 + 1);
        assert_int_equal(m.crashes, (n - 1) / 2);
        if (n % 3 == 1) assert_int_equal(b.write, 2 * ((n - 1) / 3) + 1);
        if (n % 2 == 1) assert_int_equal(quorum_rule_byzantine(&majority), 0);
    }
}

static unsigned bits_of(unsigned set) {
    return (unsigned)__builtin_popcount(set);
}

/* Does every set of `down` nodes leave a quorum of both phases among the others? */
static bool stands_crashes(const struct quorum_rule *rule, unsigned down) {
    unsigned all = (1u << rule->nodes) - 1;
    for (unsigned set = 0; set <= all; set++) {
        if (bits_of(set) != down) continue;
        if (!set_met(rule, QUORUM_READ, all & ~set) || !set_met(rule, QUORUM_WRITE, all & ~set)) return false;
    }
    return true;
}

/* The least number of nodes that a quorum of one phase shares with one of the other. */
static unsigned least_shared(const struct quorum_rule *rule, enum quorum_phase one, enum quorum_phase other) {
    unsigned all = (1u << rule->nodes) - 1, least = 99;
    for (unsigned a = 1; a <= all; a++)
        for (unsigned b = 1; set_met(rule, one, a) && b <= all; b++)
            if (set_met(rule, other, b) && bits_of(a & b) < least) least = bits_of(a & b);
    return least;
}

/* What a report says is what trying every set finds. */
static void test_quorum_reports_are_true(void **state) {
    (void)state;
    static const struct {
        const char *text;
        unsigned nodes;
    } rules[] = {{"majority", 1},
                 {"majority", 4},
                 {"majority", 5},
                 {"majority", 6},
                 {"two-thirds", 4},
                 {"byzantine", 7},
                 {"all", 3},
                 {"weighted:3,1,1", 3},
                 {"weighted:1,1,1,1", 4},
                 {"weighted:2,2,2,2", 4},
                 {"weighted:5,1,1,1,1", 5},
                 {"weighted:2,2,1,1,1/5", 5},
                 {"flexible:2,4", 5},
                 {"flexible:4,2", 5},
                 {"flexible:1,6", 6},
                 {"grid:2x3", 6},
                 {"grid:1x3", 3},
                 {"grid:2x2", 4},
                 {"grid:3x1", 3}};
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        struct quorum_rule rule = rule_of(rules[i].text, rules[i].nodes);
        struct quorum_report report = quorum_rule_report(&rule);
        unsigned crashes = 0, shared = least_shared(&rule, QUORUM_READ, QUORUM_WRITE);
        while (crashes < rule.nodes && stands_crashes(&rule, crashes + 1)) crashes++;
        unsigned liars = shared - 1 < crashes ? shared - 1 : crashes;
        if (!shared || crashes != report.crashes)
            fail_msg("%s: shares %u, stands %u crashes, not %u", rules[i].text, shared, crashes, report.crashes);
        if (quorum_rule_byzantine(&rule) != liars)
            fail_msg("%s: stands %u liars, not %u", rules[i].text, liars, quorum_rule_byzantine(&rule));
        unsigned least[2] = {99, 99};
        for (unsigned set = 1; set < 1u << rule.nodes; set++)
            for (int phase = 0; phase < 2; phase++)
                if (set_met(&rule, (enum quorum_phase)phase, set) && bits_of(set) < least[phase])
                    least[phase] = bits_of(set);
        assert_int_equal(report.read, least[QUORUM_READ]);
        assert_int_equal(report.write, least[QUORUM_WRITE]);
    }
}

/* Quorums that need not intersect are refused, and the error shows the arithmetic. */
static void test_quorum_refuses_what_does_not_meet(void **state) {
    (void)state;
    static const struct {
        const char *text;
        unsigned nodes;
        qrt_status status;
        const char *reason;
    } cases[] = {
        {"flexible:2,3", 5, QRT_EINVAL, "need not overlap: 2 + 3 is not more than 5"},
        {"flexible:0,5", 5, QRT_ERANGE, "between 1 and 5"},
        {"flexible:2", 5, QRT_EPARSE, "flexible:R,W"},
        {"weighted:1,1,1,1/2", 4, QRT_EINVAL, "2 x 2 is not more"},
        {"weighted:1,1", 3, QRT_EINVAL, "2 weights for 3 nodes"},
        {"weighted:1,1,1,1", 3, QRT_EINVAL, "more weights"},
        {"weighted:1,0,1", 3, QRT_EPARSE, "whole numbers from 1"},
        {"weighted:1,-1,1", 3, QRT_EPARSE, "whole numbers from 1"},
        {"weighted:1,1,1/9", 3, QRT_ERANGE, "total 3"},
        {"weighted:1,1,1x", 3, QRT_EPARSE, "unexpected"},
        {"grid:2x3", 5, QRT_EINVAL, "holds 6 nodes, and there are 5"},
        {"grid:2", 2, QRT_EPARSE, "ROWSxCOLUMNS"},
        {"grid:0x2", 2, QRT_EPARSE, "ROWSxCOLUMNS"},
        {"majorty", 3, QRT_EINVAL, "there are majority"},
        {"majority", 0, QRT_ERANGE, "not of 0"},
        {"majority", 129, QRT_ERANGE, "not of 129"},
        {"flexible:99999999999999999999,1", 5, QRT_EPARSE, "flexible:R,W"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct quorum_rule rule;
        struct error e = {0};
        qrt_status status = quorum_rule_parse(cases[i].text, cases[i].nodes, &rule, &e);
        if (status != cases[i].status || !strstr(e.text, cases[i].reason))
            fail_msg("%s of %u: %d, %s", cases[i].text, cases[i].nodes, status, e.text);
    }
}

/* Flexible and grid quorums suit Paxos. One vote per term also needs election quorums that intersect each other. */
static void test_quorum_needs_are_checked(void **state) {
    (void)state;
    struct error e = {0};
    struct quorum_rule flexible = rule_of("flexible:2,4", 5), grid = rule_of("grid:2x3", 6);
    assert_int_equal(quorum_rule_validate(&flexible, 0, &e), QRT_OK);
    assert_int_equal(quorum_rule_validate(&flexible, QUORUM_WRITES_MEET, &e), QRT_OK);
    assert_int_equal(quorum_rule_validate(&flexible, QUORUM_READS_MEET, &e), QRT_EINVAL);
    assert_non_null(strstr(e.text, "at least 3 are needed"));
    assert_int_equal(quorum_rule_validate(&grid, QUORUM_WRITES_MEET, &e), QRT_OK);
    assert_int_equal(quorum_rule_validate(&grid, QUORUM_READS_MEET, &e), QRT_EINVAL);
    assert_true(least_shared(&grid, QUORUM_WRITE, QUORUM_WRITE) > 0);
    assert_int_equal(least_shared(&grid, QUORUM_READ, QUORUM_READ), 0);
    char text[256];
    struct quorum_rule majority = rule_of("majority", 5);
    quorum_rule_describe(&majority, text, sizeof text);
    assert_string_equal(text, "any 3 of 5 nodes: tolerates 2 crashes and 0 Byzantine nodes");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_quorum_closed_forms),
        cmocka_unit_test(test_quorum_reports_are_true),
        cmocka_unit_test(test_quorum_refuses_what_does_not_meet),
        cmocka_unit_test(test_quorum_needs_are_checked),
    };
    return cmocka_run_group_tests_name("quorum rules", tests, NULL, NULL);
}
