/* Protocols of the user's own, written in C: a register with operations, Byzantine nodes, and a thousand nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"
#include "support/slow.h"

#define MS INT64_C(1000000)

/* The nodes share this register, which makes it linearizable; or each has its own, which does not. */
struct cell {
    bool written;
    size_t size;
    uint8_t value[64];
};

static struct cell cells[4];
static bool shared;
static uint16_t liar;

static uint64_t on_create(void *context, uint16_t id, const uint16_t *peers, size_t count) {
    (void)context;
    assert_true(count == 0 || peers[count - 1] == count + (id <= count));
    return id;
}

static void on_destroy(void *context, uint64_t node) {
    (void)context, (void)node;
}

static void on_save(void *context, uint64_t node, qrt_reply *reply) {
    (void)context, (void)node, (void)reply;
}

static void on_load(void *context, uint64_t node, const uint8_t *state, size_t size, qrt_reply *reply) {
    (void)context, (void)node, (void)state, (void)size, (void)reply;
}

static void on_start(void *context, uint64_t node, qrt_ctx *x, uint8_t how, const uint8_t *stored, size_t size) {
    (void)context, (void)node, (void)x, (void)how, (void)stored, (void)size;
}

static void on_timer(void *context, uint64_t node, qrt_ctx *x, const char *name) {
    (void)context, (void)node, (void)x, (void)name;
}

/* A node decides what it is told; the Byzantine node decides something else. */
static void on_message(void *context, uint64_t node, qrt_ctx *x, uint16_t from, const uint8_t *data, size_t size) {
    (void)context, (void)from;
    qrt_ctx_decide(x, 1, 0, 0, data, node == liar ? 0 : size);
}

static void execute(struct cell *cell, const qrt_command *m, qrt_ctx *x, uint64_t ticket) {
    bool same = m->expected
                    ? cell->written && m->expected_size == cell->size && !memcmp(m->expected, cell->value, cell->size)
                    : !cell->written;
    qrt_status status = m->operation == QRT_CAS && !same ? QRT_ECAS : QRT_OK;
    if (m->operation == QRT_READ && !cell->written) status = QRT_ENOTFOUND;
    if (m->operation != QRT_READ && status == QRT_OK) {
        assert_true(m->value_size <= sizeof cell->value);
        *cell = (struct cell){.written = true, .size = m->value_size};
        memcpy(cell->value, m->value, m->value_size);
    }
    qrt_ctx_answer(x, ticket, status, 0, 0, 0, cell->value, cell->size);
}

static void on_propose(void *context, uint64_t node, qrt_ctx *x, uint64_t ticket, const uint8_t *value, size_t size) {
    qrt_command command;
    (void)context;
    assert_int_equal(qrt_ctx_command(x, &command), QRT_OK);
    if (command.operation) {
        assert_int_not_equal(node, liar);
        execute(&cells[shared ? 0 : node], &command, x, ticket);
        return;
    }
    qrt_ctx_send(x, 0, value, size);
    qrt_ctx_answer(x, ticket, QRT_OK, 0, 0, 0, NULL, 0);
}

static qrt_status make(qrt_cluster **c, const char *judged_by, const char *model, const char *nodes) {
    qrt_script s = {"tester", judged_by, model,    NULL,       on_create, on_destroy, on_save,
                    on_load,  on_save,   on_start, on_message, on_timer,  on_propose};
    qrt_option options[] = {{"nodes", nodes}, {"disk", "memory"}, {"detector", "timeout"}, {"detector_peers", "2"}};
    memset(cells, 0, sizeof cells);
    return qrt_cluster_new_script(c, &s, options, 4);
}

static void run(qrt_cluster *c, int64_t ns) {
    assert_int_equal(qrt_cluster_run_for(c, ns, NULL), QRT_OK);
}

/* Frees the cluster. Whether its report has that text. */
static bool reports(qrt_cluster *c, const char *text) {
    qrt_status s;
    while ((s = qrt_cluster_check(c, 0, 0)) == QRT_MORE) continue;
    assert_int_equal(s, QRT_OK);
    bool found = strstr(qrt_cluster_report(c), text);
    qrt_cluster_free(&c);
    return found;
}

static qrt_cluster *loaded(const char *model) {
    qrt_cluster *c;
    assert_int_equal(make(&c, "read write cas", model, "3"), QRT_OK);
    assert_int_equal(qrt_cluster_load(c, "{\"operations\": 200}"), QRT_OK);
    run(c, 500 * MS);
    assert_non_null(strstr(qrt_cluster_load_report(c), "\"cas\""));
    return c;
}

/* The clients' history is judged without further code, and clients do not ask a Byzantine node. */
static void test_script_operations_are_judged(void **unused) {
    (void)unused;
    shared = true, liar = 2;
    assert_false(reports(loaded("{\"byzantine\": [2]}"), "violated"));
    shared = false, liar = 0;
    assert_true(reports(loaded(NULL), "no order of the operations"));
}

static qrt_cluster *told(const char *model, const char *nodes) {
    qrt_cluster *c;
    uint64_t ticket;
    assert_int_equal(make(&c, NULL, model, nodes), QRT_OK);
    assert_int_equal(qrt_cluster_propose(c, 1, (const uint8_t *)"x", 1, &ticket), QRT_OK);
    run(c, 5 * MS);
    return c;
}

/* Node 1,000 is judged like any other, unless it is Byzantine; and a fork has the same state. */
static void test_script_verdicts_are_about_honest_nodes(void **unused) {
    (void)unused;
    liar = 1000;
    assert_true(reports(told(NULL, "1000"), "n1000 decide differently"));
    qrt_cluster *c = told("{\"byzantine\": [1000]}", "1000"), *fork;
    assert_int_equal(qrt_cluster_fault(c, "{\"do\": \"partition\", \"groups\": [[1, 999], [2, 1000]]}"), QRT_OK);
    assert_int_equal(qrt_cluster_fork(c, &fork), QRT_OK);
    assert_false(reports(c, "violated"));
    run(fork, 20 * MS);
    assert_non_null(strstr(qrt_cluster_status(fork), "\"byzantine\""));
    assert_true(reports(fork, "Byzantine: n1000"));
}

/* Invalid settings are refused with the reason. */
static void test_script_kinds_refuse_bad_input(void **unused) {
    static const struct {
        const char *judged_by, *model, *nodes;
        qrt_status status;
        const char *says;
    } cases[] = {
        {"write", NULL, "3", QRT_EINVAL, "but no read"},
        {NULL, "{\"byzantine\": 4}", "4", QRT_ETYPE, "'byzantine'"},
        {NULL, "{\"byzantine\": [0]}", "4", QRT_ERANGE, "between 1 and 1000"},
        {NULL, "{\"byzantine\": [5]}", "4", QRT_ERANGE, "has only 4 nodes"},
        {NULL, "{\"byzantine\": [2, 1]}", "2", QRT_ERANGE, "leave one honest"},
        {NULL, NULL, "1001", QRT_ERANGE, "between 1 and 1000"},
    };
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        qrt_cluster *c;
        assert_int_equal(make(&c, cases[i].judged_by, cases[i].model, cases[i].nodes), cases[i].status);
        assert_non_null(strstr(qrt_last_error(NULL), cases[i].says));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_script_operations_are_judged),
        slow(cmocka_unit_test(test_script_verdicts_are_about_honest_nodes)),
        cmocka_unit_test(test_script_kinds_refuse_bad_input),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
