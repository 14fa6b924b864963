/* Named workloads as a program meets them: whole bodies, topologies, services. And the check with a user's model,
 * against the checker of registers. tests/python/user/test_requests.py has the classes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "check/linear/own_model.h"
#include "client/rpc/services.h"
#include "cluster/guest/program.h"
#include "cluster/guest/rpc.h"
#include "protocol/shared/models.h"
#include "support/oracle.h"

/* ---- a protocol whose every reply is one text ---- */

static struct {
    const char *reply; /* %d is the msg_id; NULL: it hands the request to lin-kv in the client's name */
    const char *to;    /* NULL: the client */
    bool ignores_topology;
    int topologies;
    char topology[200];
} program;

static void *create(const struct protocol_config *c) {
    (void)c;
    return mem_zero(1, 1);
}

static void step(void *state, const struct event *e, struct outbox *out) {
    (void)state;
    if (e->kind != EVENT_MESSAGE) return;
    const struct message *m = e->as.message;
    json_t *body = rpc_parse(rpc_body(m));
    bool topology = !strcmp(text_at(body, "type"), "topology");
    const char *form = topology ? "{\"type\":\"topology_ok\",\"in_reply_to\":%d}" : program.reply;
    const char *mark = form ? strstr(form, "%d") : NULL;
    char text[200];
    if (topology) text_format(program.topology, sizeof program.topology, "%.*s", rpc_body(m).size, rpc_body(m).data);
    program.topologies += topology;
    if (mark)
        text_format(text, sizeof text, "%.*s%lld%s", (int)(mark - form), form,
                    json_integer_value(json_object_get(body, "msg_id")), mark + 2);
    if (!form)
        rpc_send(out, rpc_address("lin-kv"), m->from, rpc_body(m));
    else if (!topology || !program.ignores_topology)
        rpc_send(out, program.to ? rpc_address(program.to) : m->from, 0, bytes_text(mark ? text : form));
    json_decref(body);
}

static void status(const void *state, struct protocol_status *s) {
    (void)state;
    *s = (struct protocol_status){.role = QRT_ROLE_FOLLOWER};
}

static const struct option_spec specs[] = {RPC_OPTIONS_PROGRAM, {0}};
static const struct fault_model model = {MODEL_ASYNCHRONOUS, .crashes = MODEL_MINORITY, .liars = "0", .assumes = ""};
static const struct protocol_user user = {.serves = RPC_PROGRAM};
static const struct protocol mock = {.name = "mock",
                                     .judged_by = "",
                                     .leaderless = true,
                                     .values = true,
                                     .options = {"mock", specs},
                                     .options_size = sizeof(struct program_options),
                                     .model = &model,
                                     .create = create,
                                     .destroy = free,
                                     .step = step,
                                     .status = status,
                                     .user = &user};

/* Runs a workload, and returns the verdicts, which stay valid until the next call. Counts the restarts. */
static struct verdicts run(const char *workload, const char *nemesis, uint64_t *restarts) {
    qrt_option options[] = {{"workload", workload}, {"nemesis", nemesis}, {"topology", "line"}};
    struct error e = {0};
    static struct verdicts v;
    struct runtime_counts counts;
    struct cluster *c = cluster_new_with("mock", options, 3, NULL, &(struct cluster_extras){.protocol = &mock}, &e);
    assert_string_equal(e.text, "");
    assert_int_equal(cluster_run(c, INT64_MAX, "idle", 0, &e), QRT_OK);
    assert_int_equal(cluster_judge(c, (struct check_budget){5}, 0, &e), QRT_OK);
    verdicts_free(&v);
    verdicts_copy(&v, cluster_verdicts(c));
    c->class->counts(c->runtime, &counts);
    if (restarts) *restarts = counts.restarts;
    cluster_free(c);
    return v;
}

static const struct property *property(const struct verdicts *v, const char *name) {
    size_t i = 0;
    while (i < v->count && strcmp(v->at[i].name, name)) i++;
    assert_true(i < v->count);
    return &v->at[i];
}

static void assert_complaint(const char *workload, const char *reply, const char *says) {
    program.reply = reply;
    struct verdicts v = run(workload, "none", NULL);
    const struct property *p = property(&v, "valid-replies");
    assert_int_equal(p->verdict, says ? VERDICT_VIOLATED : VERDICT_OK);
    if (says && !strstr(p->text, says)) fail_msg("'%s' lacks '%s'", p->text, says);
    if (says) assert_true(p->text[0] == 'n' && p->text[1] >= '0' && p->text[1] <= '2');
}

/* A reply has the fields of its type and no others. Errors, and messages that answer nothing, are not malformed. */
static void test_replies_are_checked(void **unused) {
    (void)unused;
    assert_complaint("echo", "{\"type\":\"echo_ok\",\"echo\":1,\"in_reply_to\":%d,\"msg_id\":4}", NULL);
    assert_complaint("echo", "{\"type\":\"error\",\"code\":1000,\"more\":1,\"in_reply_to\":%d}", NULL);
    assert_complaint("echo", "{\"type\":\"gossip\"}", NULL);
    assert_complaint("echo", "{\"type\":\"echo\",\"echo\":1,\"in_reply_to\":%d}",
                     "neither echo_ok nor error: {\"type\"");
    assert_complaint("echo", "{\"type\":\"echo_ok\",\"in_reply_to\":%d}", "without 'echo'");
    assert_complaint("echo", "{\"type\":\"echo_ok\",\"echo\":1,\"more\":1,\"in_reply_to\":%d}", "the field 'more'");
    assert_complaint("echo", "{\"type\":\"echo_ok\",\"echo\":1}", "without in_reply_to");
    assert_complaint("echo", "{\"type\":\"echo_ok\",\"echo\":1,\"in_reply_to\":\"%d\"}", "without in_reply_to");
    assert_complaint("echo", "[1", "not a JSON object: [1");
    assert_complaint("txn-rw-register", "{\"type\":\"txn_ok\",\"txn\":[[\"w\",1]],\"in_reply_to\":%d}", "wrong 'txn'");
    program.to = "c99";
    assert_complaint("echo", "{}", "c99, which does not exist");
    program.to = NULL;
}

/* A program gets the topology under its own names, at each start, and must acknowledge it. */
static void test_topology_comes_at_each_start(void **unused) {
    uint64_t restarts;
    (void)unused;
    program.reply = "{\"type\":\"error\",\"code\":11,\"in_reply_to\":%d}";
    program.topologies = 0;
    run("broadcast", "kill", &restarts);
    assert_true(restarts > 0);
    assert_int_equal(program.topologies, 3 + restarts);
    assert_non_null(strstr(program.topology, "{\"n0\":[\"n1\"],\"n1\":[\"n0\",\"n2\"],\"n2\":[\"n1\"]}"));
    program.ignores_topology = true;
    assert_complaint("broadcast", program.reply, "n0 did not answer with topology_ok");
    program.ignores_topology = false;
}

/* A service answers the client in whose name it was asked, also during partitions. */
static void test_a_request_may_be_handed_to_a_service(void **unused) {
    (void)unused;
    program.reply = NULL;
    struct verdicts v = run("lin-kv", "partition,loss,duplicate,reorder,skew", NULL);
    assert_int_equal(v.count, 5);
    for (size_t i = 0; i < v.count; i++) assert_int_equal(v.at[i].verdict, VERDICT_OK);
    assert_in_range(property(&v, "linearizability")->evidence.judged, 250,
                    350); /* five requests a second for a minute */
}

/* ---- services ---- */

static const char *ask(struct services *s, uint16_t service, const char *request) {
    static struct buffer text;
    static char out[200];
    json_t *body = rpc_parse(bytes_text(request)), *answer = services_answer(s, service, 1, body);
    json_object_del(answer, "text");
    rpc_print(answer, &text);
    text_format(out, sizeof out, "%s", buffer_text(&text));
    buffer_free(&text);
    json_decref(body);
    json_decref(answer);
    return out;
}

#define READ "{\"type\":\"read\",\"key\":[1]}"
#define CAS(from, more) "{\"type\":\"cas\",\"key\":[1],\"from\":" from ",\"to\":{\"b\":1,\"a\":" LARGE "}" more "}"
#define LARGE "-340282366920938463463374607431768211455"

static void test_services_compare_values_and_lww_converges(void **unused) {
    struct services s = {.random = random_stream(1, 1, RANDOM_WORKLOAD)};
    char last[200];
    int missed = 0;
    (void)unused;
    assert_string_equal(ask(&s, RPC_LIN_KV_SERVICE, CAS("0", "")), "{\"code\":20,\"type\":\"error\"}");
    assert_string_equal(ask(&s, RPC_LIN_KV_SERVICE, CAS("0", ",\"create_if_not_exists\":true")),
                        "{\"type\":\"cas_ok\"}");
    assert_string_equal(ask(&s, RPC_LIN_KV_SERVICE, CAS("0", ",\"create_if_not_exists\":true")),
                        "{\"code\":22,\"type\":\"error\"}");
    assert_string_equal(ask(&s, RPC_LIN_KV_SERVICE, CAS("{\"a\":" LARGE ",\"b\":1}", "")), "{\"type\":\"cas_ok\"}");
    assert_string_equal(ask(&s, RPC_LIN_KV_SERVICE, READ),
                        "{\"type\":\"read_ok\",\"value\":{\"a\":" LARGE ",\"b\":1}}");
    assert_string_equal(ask(&s, RPC_LIN_TSO_SERVICE, "{\"type\":\"ts\"}"), "{\"ts\":0,\"type\":\"ts_ok\"}");
    assert_string_equal(ask(&s, RPC_LIN_TSO_SERVICE, READ), "{\"code\":10,\"type\":\"error\"}");
    for (int round = 0; round < 20; round++) {
        for (int i = 0; i < 2; i++) {
            text_format(last, sizeof last, "{\"type\":\"write\",\"key\":[1],\"value\":%d}", 2 * round + i);
            ask(&s, RPC_LWW_KV_SERVICE, last);
        }
        text_format(last, sizeof last, "%s", ask(&s, RPC_LWW_KV_SERVICE, READ));
        for (int i = 0; i < 150; i++) missed += strcmp(last, ask(&s, RPC_LWW_KV_SERVICE, READ)) != 0;
        text_format(last, sizeof last, "%s", ask(&s, RPC_LWW_KV_SERVICE, READ));
        for (int i = 0; i < 10; i++) assert_string_equal(ask(&s, RPC_LWW_KV_SERVICE, READ), last);
    }
    assert_true(missed > 0);
    services_free(&s);
}

/* ---- a user's model ---- */

static bool register_step(void *context, struct bytes state, const struct history_operation *op, struct buffer *result,
                          struct buffer *next, struct error *e) {
    (void)context, (void)e;
    struct bytes value = op->function == HISTORY_WRITE ? op->value : state.size ? state : bytes_text("0");
    if (op->function == HISTORY_READ) buffer_append(result, value.data, value.size);
    buffer_append(next, value.data, value.size);
    return true;
}

/* Three clients read and write at random, and some of their operations fail or get no answer. */
static void draw_history(struct history *h, struct random *r) {
    static const char *const values[] = {"0", "1", "2"};
    size_t open[3] = {SIZE_MAX, SIZE_MAX, SIZE_MAX};
    const char *last = "0";
    history_init(h);
    for (int64_t time = 0; time < 24; time++) {
        size_t *op = &open[random_below(r, 3)];
        const char *value = values[random_below(r, 3)];
        uint64_t end = random_below(r, 8);
        if (*op == SIZE_MAX) {
            struct history_operation made = {.process = (uint32_t)time, .function = HISTORY_READ, .invoke_ns = time};
            if (end % 2) made.function = HISTORY_WRITE, made.value = bytes_text(last = value);
            *op = history_invoke(h, &made);
            continue;
        }
        bool reads = h->operations[*op].function == HISTORY_READ && end > 1;
        history_return(h, *op,
                       end > 1 ? HISTORY_OK
                       : end   ? HISTORY_FAILED
                               : HISTORY_UNKNOWN,
                       end > 1 ? QRT_OK : QRT_EFAILED, reads ? bytes_text(end > 4 ? value : last) : (struct bytes){0},
                       time);
        *op = SIZE_MAX;
    }
}

static void test_a_model_of_a_register_agrees_with_the_checker_of_registers(void **unused) {
    struct random r = random_stream(1, 1, RANDOM_BENCH);
    uint64_t cases = oracle_cases(2000), violated = 0;
    (void)unused;
    for (uint64_t i = 0; i < cases; i++) {
        struct history h;
        struct own_model_result own;
        draw_history(&h, &r);
        struct linear *l =
            linear_new(&h, &(struct linear_options){.model = LINEAR_CAS_REGISTER, .initial = bytes_text("0")});
        while (!linear_step(l, INT64_MAX)) continue;
        own_model_check(&h, &(struct own_model){register_step, NULL}, UINT64_MAX, &own);
        assert_int_equal(own.verdict, own.judged ? linear_result(l)->verdict : VERDICT_UNKNOWN);
        assert_int_equal(own.bad, linear_result(l)->bad);
        violated += own.verdict == VERDICT_VIOLATED;
        own_model_check(&h, &(struct own_model){register_step, NULL}, 0, &own);
        assert_int_equal(own.verdict, VERDICT_UNKNOWN);
        linear_free(l);
        history_free(&h);
    }
    oracle_tally("a user's model", violated, cases);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_replies_are_checked),
        cmocka_unit_test(test_topology_comes_at_each_start),
        cmocka_unit_test(test_a_request_may_be_handed_to_a_service),
        cmocka_unit_test(test_services_compare_values_and_lww_converges),
        cmocka_unit_test(test_a_model_of_a_register_agrees_with_the_checker_of_registers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
