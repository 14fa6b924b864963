/* The versioned store: the algebra of its sets, its checker on short traces, its gate, and campaigns. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/version_events.h"
#include "check/versioned.h"
#include "protocol/version_request.h"
#include "protocol/version_set.h"
#include "support/campaigns.h"
#include "support/scenario.h"
#include "support/slow.h"
#include "support/steps.h"

#define A (UINT64_C(1) << VERSION_ACTOR_BITS | 0xa)

static struct bytes in(const struct buffer *b) {
    return bytes_of(b->data, b->size);
}

/* ---- sets ---- */

static void join(struct buffer *set, struct bytes other) {
    struct buffer joined = {0};
    version_join(in(set), other, &joined);
    buffer_free(set);
    *set = joined;
}

/* NULL deletes. */
static void put(struct buffer *set, uint64_t actor, struct bytes context, const char *value) {
    struct buffer next = {0};
    join(set, context);
    struct sibling s = {{actor, version_counter(in(set), actor) + 1}, .value = bytes_text(value ? value : "")};
    version_add(in(set), &s, !value, &next);
    buffer_free(set);
    *set = next;
}

/* Preguica and others 2012: v1 and v2 blind at a, then v3 with the context {a: 1}. */
static void test_versions_published_example(void **unused) {
    (void)unused;
    struct buffer set = {0}, context = {0};
    put(&set, A, (struct bytes){0}, "v1");
    put(&set, A, (struct bytes){0}, "v2");
    assert_true(version_context_parse(bytes_text("n1.a:1"), &context));
    put(&set, A, in(&context), "v3");
    assert_int_equal(version_counter(in(&set), A), 3);
    assert_int_equal(version_count(in(&set)), 2);
    assert_true(version_has(in(&set), (struct dot){A, 2}) && version_has(in(&set), (struct dot){A, 3}));
    buffer_free(&set);
    buffer_free(&context);
}

/* Compared with causal histories, kept as bit sets: a replica's siblings are the writes that it has seen and that no
 * other seen write supersedes. */
static void test_versions_sets_agree_with_causal_histories(void **unused) {
    (void)unused;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct random r = random_stream(seed, 0, RANDOM_PROTOCOL);
        struct buffer sets[3] = {{0}};
        struct dot dots[60];
        uint64_t seen[3] = {0}, gone[3] = {0};
        for (unsigned i = 0; i < 60; i++) {
            uint64_t at = random_below(&r, 3), from = (at + 1 + random_below(&r, 2)) % 3, act = random_below(&r, 5);
            if (act) seen[at] |= seen[from];
            if (act) gone[at] |= act < 3 ? seen[from] : gone[from];
            if (act < 3) { /* blind, with the context of another replica, or a deletion with it */
                put(&sets[at], A + at, act ? version_context(in(&sets[from])) : (struct bytes){0},
                    act == 2 ? NULL : "v");
                seen[at] |= UINT64_C(1) << i;
                gone[at] |= (uint64_t)(act == 2) << i;
            } else {
                join(&sets[at], in(&sets[from]));
            }
            dots[i] = (struct dot){A + at, act < 3 ? version_counter(in(&sets[at]), A + at) : 0};
            assert_true(version_set_is_sound(in(&sets[at])));
            for (unsigned k = 0; k <= i; k++)
                assert_int_equal(version_has(in(&sets[at]), dots[k]), (seen[at] & ~gone[at]) >> k & 1);
        }
        for (int i = 0; i < 5; i++) join(&sets[(i + 1) % 3], in(&sets[i % 3]));
        assert_true(bytes_equal(in(&sets[0]), in(&sets[1])) && bytes_equal(in(&sets[0]), in(&sets[2])));
        for (int i = 0; i < 3; i++) buffer_free(&sets[i]);
    }
}

static void test_versions_refuses_malformed_contexts_and_sets(void **unused) {
    (void)unused;
    static const char *const wrong[] = {"x",
                                        "n1",
                                        "n1.a",
                                        "n1.a:",
                                        "n1.a:0",
                                        "n1.a:1 ",
                                        "n1.a:1 n1.a:2",
                                        "n2.a:1 n1.a:1",
                                        "n1.g:1",
                                        "n1.1000000000000:1",
                                        "n1.a:99999999999999999999999",
                                        "n70000.a:1"};
    struct buffer set = {0};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(version_context_parse(bytes_text(wrong[i]), &set));
    buffer_clear(&set);
    put(&set, A, (struct bytes){0}, "value");
    for (size_t size = 1; size < set.size; size++)
        assert_int_equal(version_set_is_sound(bytes_of(set.data, size)), size == version_context(in(&set)).size);
    buffer_free(&set);
}

/* ---- the checker ---- */

struct told { /* detail 0 ends a trace; id is the write's, or a qrt_start */
    uint16_t node;
    uint8_t detail;
    uint64_t counter, id;
};
#define STARTS 255
#define WRITES(node, counter, id)                                        \
    {node, VERSION_WRITTEN, counter, id}, {node, VERSION_HELD, 0, id}, { \
        node, VERSION_ACKNOWLEDGED, 0, id                                \
    }

/* The property that the trace violates; "": none. */
static const char *violated_by(const struct told *trace) {
    static const uint16_t members[] = {1, 2};
    struct checkers *c = checkers_new(&(struct check_config){members, 2, .judged_by = "versioned"});
    struct trace_sink sink = checkers_sink(c);
    const char *name = "";
    size_t count;
    for (const struct told *t = trace; t->detail; t++) {
        qrt_event e = {0, t->node, 0, QRT_KIND_VERSION, t->detail, 0, t->counter, 7, A, t->id};
        if (t->detail == STARTS) e = (qrt_event){0, t->node, 0, QRT_KIND_START, (uint8_t)t->id};
        sink.event(sink.context, &e, (uint64_t)(t - trace) + 1);
    }
    for (const struct property *p = checkers_properties(c, &count); count--; p++)
        if (p->verdict != VERDICT_OK) name = p->name;
    checkers_free(c);
    return name;
}
#define EXPECT(property, ...) assert_string_equal(violated_by((const struct told[]){__VA_ARGS__, {0}}), property)

/* Each violation, and a sound trace that looks like it. */
static void test_versions_checker(void **unused) {
    (void)unused;
    const struct told knew = {1, VERSION_KNEW, 1}, drops = {1, VERSION_DROPPED, 0, 1}, up = {1, VERSION_RECOVERED};
    const struct told read = {2, VERSION_READ}, old = {2, VERSION_SHOWN, 0, 1}, collected = {1, VERSION_COLLECTED, 2};
    EXPECT("no-lost-write", WRITES(1, 1, 1), WRITES(1, 2, 2), drops);
    EXPECT("", WRITES(1, 1, 1), WRITES(1, 2, 2), knew, drops);
    EXPECT("no-lost-write", WRITES(1, 1, 1), {1, STARTS, 0, QRT_START_RECOVERED}, up);
    EXPECT("", WRITES(1, 1, 1), {1, STARTS, 0, QRT_START_RECOVERED}, {1, VERSION_HELD, 0, 1}, up);
    EXPECT("", WRITES(1, 1, 1), {1, STARTS, 0, QRT_START_WIPED}, up);
    EXPECT("no-lost-write", WRITES(1, 1, 1), {2, STARTS, 0, QRT_START_WIPED}, drops);
    EXPECT("unique-dots", WRITES(1, 1, 1), WRITES(1, 1, 2));
    EXPECT("", {1, VERSION_WRITTEN, 1, 1}, WRITES(1, 1, 2));
    EXPECT("no-resurrection", WRITES(1, 1, 1), {1, VERSION_DELETED, 2, 2}, knew, collected, {2, VERSION_HELD, 0, 1});
    EXPECT("", WRITES(1, 1, 1), {1, VERSION_DELETED, 2, 2}, knew, {2, VERSION_HELD, 0, 1}, collected);
    EXPECT("monotonic-reads", WRITES(1, 1, 1), read, {2, VERSION_CARRIED, 1});
    EXPECT("monotonic-reads", WRITES(1, 1, 1), {1, VERSION_DELETED, 2, 2}, knew, read, old, {2, VERSION_CARRIED, 2});
    EXPECT("", WRITES(1, 1, 1), {1, VERSION_DELETED, 2, 2}, knew, read, old, {2, VERSION_CARRIED, 1});
}

/* ---- one node ---- */

/* After the second wave of a collection, a copy sent before that wave is refused. So is a malformed set. */
static void test_versions_gate_keeps_late_copies_out(void **unused) {
    (void)unused;
    struct steps *s = steps_new("versions", 1, 3, NULL, 0);
    struct buffer set = {0};
    put(&set, A, (struct bytes){0}, "v");
    struct message late = {.kind = WIRE_VERSIONS_COPY, .as.versions_copy = {.key = bytes_text("k"), .set = in(&set)}};
    late.as.versions_copy.pass = steps_sent(s, WIRE_VERSIONS_HELLO, 0).as.versions_hello.gate;
    steps_message(s, 2, &(struct message){.kind = WIRE_VERSIONS_COLLECT, .as.versions_collect.wave = 2});
    steps_message(s, 3, &late);
    assert_int_equal(steps_count(s, FX_PERSIST), 0);
    late.as.versions_copy.pass = steps_sent(s, WIRE_VERSIONS_HELLO, 0).as.versions_hello.gate;
    steps_message(s, 3, &late);
    assert_int_equal(steps_count(s, FX_PERSIST), 1);
    late.as.versions_copy.set.size--;
    steps_message(s, 3, &late);
    assert_int_equal(steps_count_noted(s, QRT_KIND_REJECT), 1);
    buffer_free(&set);
    steps_free(s);
}

/* ---- clusters ---- */

/* A fork in the middle of requests, hints and collections goes on as its original does. */
static void test_versions_forks(void **unused) {
    (void)unused;
    struct error e;
    struct cluster *c = scenario_new_of("versions", "nodes=5 sloppy=true upkeep=5ms");
    scenario_load(c, "{\"operations\": 300, \"mix\": {\"get\": 2, \"put\": 1, \"delete\": 1}}");
    scenario_fault(c, "{\"do\": \"isolate\", \"node\": 2}");
    scenario_run(c, 120 * MS);
    struct cluster *both[] = {c, cluster_fork(c, &e)};
    for (int i = 0; i < 2; i++) {
        scenario_fault(both[i], "{\"do\": \"heal\"}");
        scenario_run(both[i], SECOND);
        scenario_expect_sound(both[i], "after a fork");
    }
    assert_int_equal(scenario_fingerprint(both[0]), scenario_fingerprint(both[1]));
    assert_int_equal(scenario_hash(both[0]), scenario_hash(both[1]));
    for (int i = 0; i < 2; i++) cluster_free(both[i]);
}

static void test_versions_campaign_is_clean(void **unused) {
    (void)unused;
    json_t *report =
        campaigns_run("{\"protocol\": \"versions\", \"seeds\": %d, \"damage\": true}", CAMPAIGNS_SEEDS(200));
    campaigns_expect_clean(report);
    json_decref(report);
}

static void test_versions_campaigns_catch_mistakes(void **unused) {
    (void)unused;
    for (const struct bug *b = protocol_bugs(protocol_find("versions")); b->name; b++)
        campaigns_expect_caught("versions", b->name, b->property, 300);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_versions_published_example),
        cmocka_unit_test(test_versions_sets_agree_with_causal_histories),
        cmocka_unit_test(test_versions_refuses_malformed_contexts_and_sets),
        cmocka_unit_test(test_versions_checker),
        cmocka_unit_test(test_versions_gate_keeps_late_copies_out),
        cmocka_unit_test(test_versions_forks),
        slow(cmocka_unit_test(test_versions_campaign_is_clean)),
        slow(cmocka_unit_test(test_versions_campaigns_catch_mistakes)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
