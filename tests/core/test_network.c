/* Networks, and sweeps of a protocol in C: through the public header. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"

#define REGIONS "\"regions\": {\"a\": [1], \"b\": [2], \"c\": [3]}, \"unit\": \"ms\""
#define TRIPS "\"round_trips\": {\"a\": {\"b\": 20, \"c\": 20}, \"b\": {\"c\": 20}}"

/* A fork shares the network, and keeps it when the first cluster and the caller's text are gone. */
static void test_a_network_outlives_its_text_and_its_cluster(void **unused) {
    (void)unused;
    const char *checked =
        qrt_topology("{" REGIONS ", " TRIPS ", \"jitter\": [1], \"bursts\": {\"every\": \"1h\", \"lasts\": 1}}");
    assert_non_null(checked);
    char *text = strdup(checked);
    qrt_option options[] = {{"network", text}, {"disk", "memory"}};
    qrt_cluster *c, *fork;
    uint64_t ticket;
    int64_t begun, ended;
    qrt_result result;
    assert_int_equal(qrt_cluster_new(&c, "raft", options, 2, NULL), QRT_OK);
    free(text);
    assert_int_equal(qrt_cluster_run_for(c, 2000000000, NULL), QRT_OK);
    assert_int_equal(qrt_cluster_fork(c, &fork), QRT_OK);
    qrt_cluster_free(&c);
    assert_int_equal(qrt_cluster_now(fork, &begun), QRT_OK);
    assert_int_equal(qrt_cluster_propose(fork, 0, (const uint8_t *)"x", 1, &ticket), QRT_OK);
    assert_int_equal(qrt_cluster_await_for(fork, ticket, 1000000000, &result), QRT_OK);
    assert_int_equal(qrt_cluster_now(fork, &ended), QRT_OK);
    assert_int_equal(ended - begun, 22000000);
    assert_non_null(strstr(qrt_cluster_status(fork), "round_trips"));
    qrt_cluster_free(&fork);
}

static void test_a_wrong_network_is_refused_with_the_reason(void **unused) {
    (void)unused;
    static const char *const cases[][2] = {
        {"{" REGIONS ", \"round_trips\": {\"a\": {\"b\": -1}}}", "'round trip from a to b' must be between 0"},
        {"{" REGIONS ", \"round_trips\": {\"a\": {\"b\": 1, \"c\": 1}}}", "lacks the pair b and c"},
        {"{\"jitter\": {\"sample\": []}}", "the sample of 'jitter' is empty"},
        {"{\"jitter\": [1, \"soon\"]}", "'value 2 of the sample' must be"},
        {"{\"jitter\": ", "not valid JSON"},
        {"[]", "an object"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        qrt_cluster *c;
        assert_null(qrt_topology(cases[i][0]));
        assert_non_null(strstr(qrt_last_error(NULL), cases[i][1]));
        assert_true(qrt_cluster_new(&c, "raft", &(qrt_option){"network", cases[i][0]}, 1, NULL) < 0);
        assert_non_null(strstr(qrt_last_error(NULL), cases[i][1]));
    }
}

/* Shrinking copies the network of a run with each trial. */
static void test_a_run_with_a_network_is_shrunk(void **unused) {
    (void)unused;
    qrt_cluster *run, *trial;
    const char *spec = "{\"events\": 100, \"options\": {\"network\": \"{\\\"jitter\\\": [\\\"1ms\\\"], "
                       "\\\"name\\\": \\\"longer than the values of other options can be\\\"}\"}}";
    assert_int_equal(qrt_cluster_replay(&run, qrt_campaign_run_file(spec, 1)), QRT_OK);
    while (qrt_cluster_replay_run(run) == QRT_MORE) continue;
    assert_int_equal(qrt_cluster_judge(run, "calm", "too loud"), QRT_OK);
    assert_int_equal(qrt_cluster_shrink_next(run, &trial), QRT_OK);
    assert_non_null(strstr(qrt_cluster_status(trial), "other options can be"));
    qrt_cluster_free(&trial);
    qrt_cluster_free(&run);
}

/* A protocol whose nodes greet all others so many times; the context is that number. */
static uint64_t create(void *context, uint16_t id, const uint16_t *peers, size_t count) {
    (void)context, (void)peers, (void)count;
    return id;
}

static void start(void *context, uint64_t node, qrt_ctx *x, uint8_t how, const uint8_t *stored, size_t size) {
    (void)node, (void)how, (void)stored, (void)size;
    for (int i = 0; i < *(const int *)context; i++) qrt_ctx_send(x, 0, (const uint8_t *)"hey", 3);
}

static void destroy(void *context, uint64_t node) {
    (void)context, (void)node;
}

static void save(void *context, uint64_t node, qrt_reply *reply) {
    (void)context, (void)node, (void)reply;
}

static void load(void *context, uint64_t node, const uint8_t *state, size_t size, qrt_reply *reply) {
    (void)context, (void)node, (void)state, (void)size, (void)reply;
}

static void message(void *context, uint64_t node, qrt_ctx *x, uint16_t from, const uint8_t *data, size_t size) {
    (void)context, (void)node, (void)x, (void)from, (void)data, (void)size;
}

static void timer(void *context, uint64_t node, qrt_ctx *x, const char *name) {
    (void)context, (void)node, (void)x, (void)name;
}

static void propose(void *context, uint64_t node, qrt_ctx *x, uint64_t ticket, const uint8_t *value, size_t size) {
    (void)context, (void)node, (void)x, (void)ticket, (void)value, (void)size;
}

static void test_a_protocol_in_c_is_swept_over_its_parameter(void **unused) {
    (void)unused;
    int times = 0;
    const qrt_script script = {"hey", "",   NULL,  &times,  create, destroy, save,
                               load,  save, start, message, timer,  propose};
    const char *spec = "{\"over\": {\"protocol.times\": [\"1\", \"5\"], \"nodes\": [\"2\", \"3\"]}, \"seeds\": 1, "
                       "\"measure\": [\"messages\"]}";
    const uint64_t *hashes;
    const char *value;
    size_t rows, columns;
    qrt_sweep *s;
    qrt_cluster *run;
    assert_int_equal(qrt_sweep_new_script(&s, &script, spec), QRT_OK);
    assert_null(qrt_sweep_parameter(s, "protocol.time"));
    assert_non_null(strstr(qrt_last_error(s), "no axis 'protocol.time'"));
    while (*(value = qrt_sweep_parameter(s, "protocol.times"))) {
        times = atoi(value);
        assert_int_equal(qrt_sweep_next(s, &run), QRT_OK);
        while (qrt_cluster_replay_run(run) == QRT_MORE) continue;
        assert_int_equal(qrt_sweep_enter(s, run, NULL, 0), QRT_OK);
        qrt_cluster_free(&run);
    }
    const double *values = qrt_sweep_values(s, &rows, &columns, &hashes), expected[] = {2, 6, 10, 30};
    assert_int_equal(rows * columns, 4);
    assert_memory_equal(values, expected, sizeof expected);
    qrt_sweep_free(&s);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_network_outlives_its_text_and_its_cluster),
        cmocka_unit_test(test_a_wrong_network_is_refused_with_the_reason),
        cmocka_unit_test(test_a_run_with_a_network_is_shrunk),
        cmocka_unit_test(test_a_protocol_in_c_is_swept_over_its_parameter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
