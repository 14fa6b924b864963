/* The search through the public header: a protocol of one's own in C, a watcher, and what is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"

/* A node takes the first letter that it hears of, persists it, and tells the others. A proposal's letter may ask for
 * more. */
static uint8_t *ipc_of(uint64_t node) {
    return (uint8_t *)(uintptr_t)node;
}

static uint64_t create(void *context, uint16_t id, const uint16_t *peers, size_t count) {
    (void)context, (void)id, (void)peers, (void)count;
    return (uintptr_t)calloc(1, 1);
}

static void destroy(void *context, uint64_t node) {
    (void)context;
    free(ipc_of(node));
}

static void save(void *context, uint64_t node, qrt_reply *reply) {
    (void)context;
    qrt_reply_put(reply, ipc_of(node), *ipc_of(node) != 0);
}

static void load(void *context, uint64_t node, const uint8_t *state, size_t size, qrt_reply *reply) {
    (void)context, (void)node, (void)state, (void)size, (void)reply;
    fail_msg("a search loads no state");
}

static void start(void *context, uint64_t node, qrt_ctx *x, uint8_t how, const uint8_t *stored, size_t size) {
    (void)context, (void)x, (void)how, (void)size;
    if (stored) *ipc_of(node) = *stored;
}

static void message(void *context, uint64_t node, qrt_ctx *x, uint16_t from, const uint8_t *data, size_t size) {
    (void)context, (void)from;
    if (*ipc_of(node)) return;
    *ipc_of(node) = *data;
    qrt_ctx_persist(x, data, size);
    qrt_ctx_send(x, 0, data, size);
    qrt_ctx_decide(x, 1, 0, 0, data, size);
}

static void timer(void *context, uint64_t node, qrt_ctx *x, const char *name) {
    (void)context, (void)node, (void)name;
    if (qrt_ctx_below(x, 6) == 4) qrt_ctx_raise(x, "a five");
}

static void propose(void *context, uint64_t node, qrt_ctx *x, uint64_t ticket, const uint8_t *value, size_t size) {
    static uint8_t shared;
    (void)ticket;
    if (*value == 'c') qrt_ctx_mono(x);
    if (*value == 't') qrt_ctx_timer(x, "roll", (int64_t)(qrt_ctx_random(x) % 1000));
    if (*value == 's') qrt_ctx_persist(x, &shared, 1), shared++;
    message(context, node, x, 0, value, size);
}

static const qrt_script script = {"First", NULL, NULL,  NULL,    create, destroy, save,
                                  load,    save, start, message, timer,  propose};

static void has(const char *text, const char *part) {
    if (!text) fail_msg("%s", qrt_last_error(NULL));
    if (text && !strstr(text, part)) fail_msg("no '%s' in: %s", part, text);
}

/* One value is safe, also with a crash; two are not. The search finds an error that needs a timer and a random draw. */
static void test_explore_finds_violations_of_a_script(void **state) {
    (void)state;
    has(qrt_explore_script(&script, "{\"proposals\": [\"a\"], \"crashes\": 1}", NULL), "\"verdict\": \"ok\"");
    const char *report = qrt_explore_script(&script, "{\"proposals\": [\"a\", \"b\"]}", NULL);
    has(report, "agreement is violated");
    has(report, "\"confirmed\": true");
    report = qrt_explore_script(&script, "{\"proposals\": [\"t\"], \"timeouts\": 1}", NULL);
    has(report, "no-exception is violated: n1: a five");
    has(report, "\"confirmed\": true");
}

static void third_is_silent(void *context, uint32_t invariant, const uint64_t *nodes, size_t count, qrt_reply *reply) {
    (void)context;
    assert_int_equal(count, 3);
    if (invariant == 1 && *ipc_of(nodes[2])) qrt_reply_put(reply, (const uint8_t *)"it knows", 8);
}

static bool stop_search(void *context, uint64_t distinct, uint32_t depth) {
    (void)distinct, (void)depth;
    ++*(int *)context;
    return false;
}

/* A watcher judges invariants, and ends a search. */
static void test_explore_calls_its_watcher(void **state) {
    (void)state;
    int calls = 0;
    const char *report =
        qrt_explore_script(&script, "{\"proposals\": [\"a\"], \"invariants\": [\"holds\", \"silent\"]}",
                           &(qrt_watcher){.judge = third_is_silent});
    has(report, "silent is violated: it knows");
    has(report, "n3 receives the proposal \\\"a\\\"");
    report = qrt_explore_script(NULL, "{\"protocol\": \"paxos\", \"proposals\": [\"a\"]}",
                                &(qrt_watcher){&calls, stop_search});
    has(report, "not complete: interrupted");
    assert_int_equal(calls, 1);
}

/* Each refusal has its own reason. */
static void test_explore_refuses_with_the_reason(void **state) {
    static const struct {
        const qrt_script *script;
        const char *spec, *says;
    } cases[] = {
        {NULL, "{\"protocol\": \"paxos\"}", "without a bound on them"},
        {NULL, "{\"protocol\": \"paxos\", \"proposals\": [\"a\"], \"runtime\": \"live\"}", "about live clusters"},
        {NULL, "{\"protocol\": \"versions\", \"proposals\": [\"a\"]}", "it has no untimed mode"},
        {NULL, "{\"protocol\": \"floodset\", \"proposals\": [\"a\"]}", "its safety rests on clocks"},
        {NULL, "{\"protocol\": \"raft\", \"timeouts\": 1, \"lease\": \"50ms\"}", "a lease rests on clocks"},
        {&script, "{}", "nothing happens in First"},
        {&script, "{\"proposals\": [\"a\", \"c\"]}", "when n1 receives a proposal, it reads the clock"},
        {&script, "{\"proposals\": [\"s\"]}", "acts differently when the same inputs come again"},
        {&script, "{\"proposals\": [\"a\"], \"invariants\": [\"holds\"]}", "which the watcher's `judge` checks"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_null(qrt_explore_script(cases[i].script, cases[i].spec, NULL));
        has(qrt_last_error(NULL), cases[i].says);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_explore_finds_violations_of_a_script),
        cmocka_unit_test(test_explore_calls_its_watcher),
        cmocka_unit_test(test_explore_refuses_with_the_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
