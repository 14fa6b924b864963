/* Random failures and availability: nodes fail and recover with the given mean times, invalid plans are refused with
 * the reason, and the available time is computed correctly from the events. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "check/check.h"
#include "fault/faults.h"

#define MS ((int64_t)1000000)
#define S ((int64_t)1000000000)

static struct plan drawn(const char *json) {
    struct plan p;
    struct error e = {0};
    if (plan_random(&p, bytes_text(json), &e)) fail_msg("%s\n%s", e.text, json);
    return p;
}

static void test_each_part_fails_by_itself(void **state) {
    (void)state;
    struct plan nodes = drawn("{\"mttf\": 10, \"mttr\": \"500ms\", \"nodes\": 3}");
    struct plan links = drawn("{\"mttf\": 10, \"mttr\": 1, \"nodes\": 4, \"of\": \"links\", \"until\": 60}");
    struct plan disks = drawn("{\"mttf\": 10, \"mttr\": 1, \"nodes\": 3, \"of\": \"disks\"}");
    assert_int_equal(nodes.directives.count, 3);
    for (uint16_t i = 0; i < 3; i++) {
        const struct directive *d = &nodes.directives.at[i];
        assert_true(d->verb == FAULT_CRASH && d->node == i + 1 && d->gap.kind == DIST_EXPONENTIAL);
        assert_true(d->gap.a == 10 * S && d->length.a == 500 * MS && d->until == INT64_MAX);
    }
    assert_true(links.directives.count == 6 && links.directives.at[5].from == 3 && links.directives.at[5].to == 4);
    assert_true(links.directives.at[0].verb == FAULT_LOSS && links.directives.at[0].until == 60 * S);
    assert_true(disks.directives.count == 3 && disks.directives.at[0].disk == QRT_DISK_WIPED &&
                !disks.directives.at[0].guarded);
    plan_free(&nodes);
    plan_free(&links);
    plan_free(&disks);
}

/* Returns the share of time that the only node is up, over some thousand failures. Also checks that the plan can be
 * written and read back. */
static double share_up(const char *json) {
    struct plan p = drawn(json), read;
    struct buffer text = {0};
    struct error e;
    plan_print(&p, &text);
    if (plan_parse(&read, bytes_of(text.data, text.size), 1, &e)) fail_msg("%s\n%s", e.text, buffer_text(&text));
    struct faults *f = faults_new(&read, 7, 1);
    struct fault_action a;
    int64_t up = 0, last = 0;
    for (int i = 0; i < 40000; i++) {
        int64_t now = faults_next(f);
        assert_true(faults_take(f, now, &a));
        assert_int_equal(a.directive.verb, i % 2 ? FAULT_RESTART : FAULT_CRASH);
        faults_hit(f, &a, 1, i % 2 ? NODE_DOWN : NODE_RUNS, now);
        if (i % 2 == 0) up += now - last;
        last = now;
    }
    faults_free(f);
    buffer_free(&text);
    plan_free(&p);
    plan_free(&read);
    return (double)up / (double)last;
}

/* 0.8 is the share that the means give, whatever the distribution. */
static void test_means_hold_in_every_distribution(void **state) {
    (void)state;
    static const char *const shapes[] = {"\"exponential\"",  "\"fixed\"",     "\"weibull\"",
                                         "{\"weibull\": 3}", "\"lognormal\"", "{\"lognormal\": 0.5}"};
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++) {
        char json[128];
        snprintf(json, sizeof json, "{\"mttf\": 8, \"mttr\": 2, \"nodes\": 1, \"distribution\": %s}", shapes[i]);
        double share = share_up(json);
        if (share < 0.795 || share > 0.805) fail_msg("%s: up for %.4f of the time", shapes[i], share);
    }
}

static void test_what_makes_no_sense_is_refused(void **state) {
    (void)state;
    static const struct {
        const char *json, *says;
        qrt_status status;
    } cases[] = {
        {"{\"mttr\": 1}", "'mttf'", QRT_EINVAL},
        {"{\"mttf\": 0, \"mttr\": 1}", "'mttf'", QRT_ERANGE},
        {"{\"mttf\": 5, \"mttr\": -1}", "'mttr'", QRT_ERANGE},
        {"{\"mttf\": 1e10, \"mttr\": 1}", "'mttf'", QRT_ERANGE},
        {"{\"mttf\": \"soon\", \"mttr\": 1}", "text with a unit", QRT_ETYPE},
        {"{\"mttf\": 5, \"mttr\": 1, \"nodes\": 0}", "'nodes'", QRT_ERANGE},
        {"{\"mttf\": 5, \"mttr\": 1, \"nodes\": 1, \"of\": \"links\"}", "no links", QRT_ERANGE},
        {"{\"mttf\": 5, \"mttr\": 1, \"of\": \"people\"}", "'people'", QRT_ENOTFOUND},
        {"{\"mttf\": 5, \"mttr\": 1, \"distribution\": \"gauss\"}", "'gauss'", QRT_ENOTFOUND},
        {"{\"mttf\": 5, \"mttr\": 1, \"distribution\": {\"weibull\": 0}}", "between 0.3 and 10", QRT_ERANGE},
        {"{\"mttf\": 5, \"mttr\": 1, \"start\": 9, \"until\": 3}", "'start'", QRT_ERANGE},
        {"{\"mttf\": 5, \"mttr\": 1, \"mtbf\": 3}", "'mtbf'", QRT_EOPTION},
        {"[]", "an object", QRT_ETYPE},
        {"{", "", QRT_EPARSE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct plan p;
        struct error e = {0};
        qrt_status s = plan_random(&p, bytes_text(cases[i].json), &e);
        if (s != cases[i].status || !strstr(e.text, cases[i].says))
            fail_msg("%s: status %d, %s", cases[i].json, (int)s, e.text);
        assert_null(p.directives.at);
    }
}

static struct checkers *checkers_of_three(void) {
    static const uint16_t members[] = {1, 2, 3};
    return checkers_new(&(struct check_config){.members = members, .member_count = 3, .fixed_members = true});
}

static void feed(struct checkers *c, int64_t time, uint16_t node, uint8_t kind, uint8_t detail, uint16_t peer) {
    struct trace_sink sink = checkers_sink(c);
    qrt_event e = {.time = time, .node = node, .kind = kind, .detail = detail, .peer = peer};
    sink.event(sink.context, &e, 0);
}

/* Ten seconds: n1 leads from 1 s to 4 s, when it dies; n2 sees that at 4.2 s and leads from 5 s on; n3 dies at 7 s, and
 * from then on there is no quorum until n1 is back at 8 s. */
static void test_time_is_counted_from_events(void **state) {
    (void)state;
    struct checkers *c = checkers_of_three();
    struct uptime_measure m;
    for (uint16_t i = 1; i <= 3; i++) feed(c, 0, i, QRT_KIND_START, 0, 0);
    feed(c, 1 * S, 1, QRT_KIND_ROLE, QRT_ROLE_LEADER, 0);
    feed(c, 4 * S, 1, QRT_KIND_CRASH, 0, 0);
    feed(c, 4200 * MS, 2, QRT_KIND_OPINION, 1, 1);
    feed(c, 4500 * MS, 2, QRT_KIND_ROLE, QRT_ROLE_CANDIDATE, 0);
    feed(c, 5 * S, 2, QRT_KIND_ROLE, QRT_ROLE_LEADER, 0);
    feed(c, 7 * S, 3, QRT_KIND_PAUSE, 0, 0);
    struct checkers *fork = checkers_clone(c);
    feed(c, 8 * S, 1, QRT_KIND_START, 0, 0);
    checkers_uptime(c, 10 * S, &m);
    assert_true(m.quorum > 0.8999 && m.quorum < 0.9001);
    assert_true(m.chained > 0.7999 && m.chained < 0.8001);
    assert_true(m.failures == 2 && m.mttr == 4 * S && m.detect == 200 * MS);
    assert_true(m.mttf == (6 + 10 + 7) * S / 2);
    double up = 23.0 / 30, wanted = up * up * (3 - 2 * up);
    assert_true(m.predicted > wanted - 1e-9 && m.predicted < wanted + 1e-9);
    checkers_uptime(fork, 10 * S, &m);
    assert_true(m.mttr == -1 && m.quorum < 0.7001);
    checkers_free(c);
    checkers_free(fork);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_part_fails_by_itself),
        cmocka_unit_test(test_means_hold_in_every_distribution),
        cmocka_unit_test(test_what_makes_no_sense_is_refused),
        cmocka_unit_test(test_time_is_counted_from_events),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
