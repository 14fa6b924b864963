/* The session of the play page, through the ABI. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"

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

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_play_stands_in_the_past),
        cmocka_unit_test(test_play_yields_to_a_call),
        cmocka_unit_test(test_play_refuses_bad_requests),
    };
    return cmocka_run_group_tests_name("play", tests, NULL, NULL);
}
