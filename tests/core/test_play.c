/* The session of the play page, through the ABI. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "abi/cluster.h"
#include "play/recorded.h"
#include "quorate.h"
#include "runtime/sim/call_log.h"

#define CRASH "'touches':[{'is':'crash','node':2,'t':100000000}],'now':100000000,'until':9000000000"

static json_t *answer; /* the last one */

/* The request has single quotes. Returns one field of the answer, or NULL. */
static json_t *ask(qrt_cluster *c, const char *request, const char *field) {
    char text[512];
    assert_true(snprintf(text, sizeof text, "%s", request) > 0);
    for (char *at = text; (at = strchr(at, '\''));) *at = '"';
    json_decref(answer);
    answer = json_loads(qrt_cluster_play(c, text), 0, NULL);
    assert_true(json_is_object(answer));
    return json_object_get(answer, field);
}

static qrt_cluster *after(int64_t ms) {
    qrt_cluster *c = NULL;
    assert_int_equal(qrt_cluster_new(&c, "raft", NULL, 0, NULL), QRT_OK);
    assert_int_equal(qrt_cluster_run_for(c, ms * QRT_MILLISECOND, NULL), QRT_OK);
    return c;
}

static uint64_t hash_of(qrt_cluster *c) {
    uint64_t hash;
    assert_int_equal(qrt_cluster_hash(c, &hash, NULL), QRT_OK);
    return hash;
}

/* A click in the past equals the call at that time. It changes the cluster only with "stand". */
static void test_play_stands_in_the_past(void **unused) {
    (void)unused;
    qrt_cluster *c = after(500), *called = after(100);
    uint64_t before = hash_of(c);
    assert_int_equal(qrt_cluster_fault(called, "{\"do\":\"crash\",\"node\":2,\"disk\":\"lost\"}"), QRT_OK);
    assert_int_equal(json_integer_value(ask(c, "{'ask':'hello'}", "version")), 1);
    assert_true(json_array_size(ask(c, "{'ask':'begin','version':1," CRASH "}", "events")) > 500);
    assert_int_equal(hash_of(c), before);
    assert_non_null(ask(c, "{'ask':'begin','version':1,'run':1,'stand':true," CRASH "}", "pending"));
    assert_null(ask(c, "{'ask':'free','version':2,'run':1}", "changed"));
    assert_int_equal(hash_of(c), hash_of(called));
    assert_non_null(strstr(json_string_value(ask(c, "{'ask':'script','language':'lua'}", "script")), "c:crash(2"));
    qrt_cluster_free(&c);
    qrt_cluster_free(&called);
}

/* A page that has not seen a call cannot undo it. */
static void test_play_yields_to_a_call(void **unused) {
    (void)unused;
    qrt_cluster *c = after(200);
    ask(c, "{'ask':'hello'}", "version");
    assert_int_equal(qrt_cluster_run_for(c, 1, NULL), QRT_OK);
    uint64_t before = hash_of(c);
    assert_non_null(ask(c, "{'ask':'begin','version':1,'stand':true," CRASH "}", "changed"));
    assert_int_equal(hash_of(c), before);
    qrt_cluster_free(&c);
}

/* Requests come from outside. */
static void test_play_refuses_bad_requests(void **unused) {
    (void)unused;
    static const char *const requests[] = {"{",
                                           "[]",
                                           "{'ask':'explode'}",
                                           "{'ask':'begin','now':-1}",
                                           "{'ask':'begin','setup':7}",
                                           "{'ask':'present'}",
                                           "{'ask':'begin','setup':{'protocol':'raft'},'touches':[7]}",
                                           "{'ask':'hash','setup':{'protocol':'raft'},'touches':[{'t':2},{'t':1}]}",
                                           "{'ask':'script','language':'c'}"};
    qrt_cluster *c = after(0);
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) assert_non_null(ask(c, requests[i], "error"));
    assert_null(qrt_cluster_play(c, NULL));
    assert_null(qrt_cluster_play(NULL, "{}"));
    qrt_cluster_free(&c);
}

/* Reads one touch of an address, as bindings/play/page/address.js does. */
static json_t *touch_of(const char *text) {
    static const char *const names[] = {"is", "node", "to", "message", "by", "value"};
    json_t *touch = json_object();
    for (int i = 0; *text != '@'; i++) {
        char field[512], *end = field;
        for (text += i > 0; !strchr("~@", *text); text += *text == '%' ? 3 : 1)
            *end++ = *text == '%' ? (char)strtol((char[]){text[1], text[2], 0}, NULL, 16) : *text;
        *end = 0;
        bool number = i == 1 || i == 2;
        if (*field)
            json_object_set_new(touch, names[i], number ? json_integer(strtol(field, NULL, 10)) : json_string(field));
    }
    char *rest;
    long long ms = strtoll(text + 1, &rest, 10), ns = strtoll(rest + 1, &rest, 10);
    json_object_set_new(touch, "t", json_integer(ms * QRT_MILLISECOND + ns));
    if (*rest == '~') json_object_set_new(touch, "steps", json_integer(strtol(rest + 1, NULL, 10)));
    return touch;
}

static void call(qrt_cluster *c, uint16_t client, uint8_t operation) {
    const uint8_t *x = (const uint8_t *)"x";
    uint64_t ticket;
    qrt_command command = {operation, x, x, NULL, 1, operation == QRT_PUT};
    assert_int_equal(qrt_client_submit(c, client, &command, &ticket), QRT_OK);
    assert_int_equal(qrt_cluster_run_for(c, 6 * QRT_SECOND, NULL), QRT_OK); /* it ends, with an answer or without */
}

/* "Take over here" continues the same run, also if a fault names a client. */
static void test_play_takes_over_a_fault_of_a_client(void **unused) {
    (void)unused;
    static const char *const faults[][2] = {
        {"{\"do\":\"cut\",\"link\":[\"c1\",1]}", "{\"do\":\"reconnect\",\"link\":[\"c1\",1]}"},
        {"{\"do\":\"cut\",\"link\":[1,\"c1\"]}", "{\"do\":\"heal\"}"},
        {"{\"do\":\"delay\",\"delay\":\"5ms\",\"link\":[\"c1\",1]}", "{\"do\":\"heal\"}"},
        {"{\"do\":\"partition\",\"groups\":[[1],[2,3,\"c1\"]]}", "{\"do\":\"heal\"}"}};
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        qrt_cluster *c = after(0), *page = after(0);
        struct buffer address = {0};
        uint16_t client;
        char hash[20];
        assert_int_equal(qrt_client_new(c, &client), QRT_OK);
        call(c, client, QRT_PUT);
        for (int k = 0; k < 2; k++) {
            assert_int_equal(qrt_cluster_fault(c, faults[i][k]), QRT_OK);
            call(c, client, QRT_GET);
        }
        struct sim_rerun *rerun = c->cluster->class->rerun(c->cluster->runtime);
        assert_int_equal(play_address(rerun, &address, &(struct error){0}), QRT_OK);
        json_t *touches = json_array();
        for (const char *at = strstr(buffer_text(&address), "&touch=") + 6; *at != '&'; at += 1 + strcspn(at + 1, ",&"))
            json_array_append_new(touches, touch_of(at + 1));
        json_t *request =
            json_pack("{s:s, s:{s:s, s:b, s:o}, s:o, s:I}", "ask", "hash", "setup", "protocol", "raft", "recorded", 1,
                      "options", play_recorded_options(&rerun->config, "nodes seed delay jitter sync spares"),
                      "touches", touches, "t", (json_int_t)18 * QRT_SECOND);
        char *text = json_dumps(request, 0);
        assert_true(snprintf(hash, sizeof hash, "%016llx", (unsigned long long)hash_of(c)) > 0);
        assert_non_null(strstr(qrt_cluster_play(page, text), hash));
        free(text);
        json_decref(request);
        buffer_free(&address);
        c->cluster->class->forget_rerun(rerun);
        qrt_cluster_free(&c);
        qrt_cluster_free(&page);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_play_stands_in_the_past),
        cmocka_unit_test(test_play_yields_to_a_call),
        cmocka_unit_test(test_play_takes_over_a_fault_of_a_client),
        cmocka_unit_test(test_play_refuses_bad_requests),
    };
    return cmocka_run_group_tests_name("play", tests, NULL, NULL);
}
