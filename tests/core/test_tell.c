/* Reporting a run while it goes on, and its messages in flight. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"

#define MS INT64_C(1000000)

static qrt_cluster *make(const char *protocol) {
    qrt_option options[] = {{"nodes", "3"}, {"seed", "4"}};
    qrt_cluster *c = NULL;
    if (qrt_cluster_new(&c, protocol, options, 2, NULL)) fail_msg("%s: %s", protocol, qrt_last_error(NULL));
    return c;
}

static json_t *list_of(qrt_cluster *c, const char *text) {
    json_error_t e;
    json_t *list = text ? json_loads(text, 0, &e) : NULL;
    if (!json_is_array(list)) fail_msg("no list: %s", text ? e.text : qrt_last_error(c));
    return list;
}

static uint64_t hash_of(qrt_cluster *c, uint64_t *events) {
    uint64_t hash;
    assert_int_equal(qrt_cluster_hash(c, &hash, events), QRT_OK);
    return hash;
}

/* The reports in parts equal the report at once, and asking for them does not change the run. */
static void test_tell_follows_a_run(void **unused) {
    (void)unused;
    static const char *const protocols[] = {"raft", "paxos", "2pc"};
    for (size_t i = 0; i < 3; i++) {
        qrt_cluster *c = make(protocols[i]), *quiet = make(protocols[i]);
        json_t *parts = json_array(), *one;
        uint64_t ticket, events = 0;
        for (int k = 0; k < 20; k++) {
            assert_int_equal(qrt_cluster_run_for(c, 40 * MS, NULL), QRT_OK);
            assert_int_equal(qrt_cluster_run_for(quiet, 40 * MS, NULL), QRT_OK);
            if (k == 15) qrt_cluster_propose(c, 1, (const uint8_t *)"x", 1, &ticket);
            if (k == 15) qrt_cluster_propose(quiet, 1, (const uint8_t *)"x", 1, &ticket);
            json_array_extend(parts, one = list_of(c, qrt_cluster_tell(c, events)));
            json_decref(one);
            assert_int_equal(hash_of(c, &events), hash_of(quiet, NULL));
            assert_int_equal(json_array_size(parts), events);
        }
        json_t *whole = list_of(quiet, qrt_cluster_tell(quiet, 0));
        if (!json_equal(parts, whole)) fail_msg("%s: told in parts it says something else", protocols[i]);
        json_decref(whole);
        json_decref(parts);
        assert_null(qrt_cluster_tell(c, events + 1));
        assert_non_null(strstr(qrt_last_error(c), "is not there"));
        qrt_cluster_free(&c);
        qrt_cluster_free(&quiet);
    }
}

/* A fork is followed from where its parent was. */
static void test_tell_follows_a_fork(void **unused) {
    (void)unused;
    qrt_cluster *c = make("raft"), *f = NULL;
    uint64_t events;
    assert_int_equal(qrt_cluster_run_for(c, 1000 * MS, "leader"), QRT_OK);
    hash_of(c, &events);
    json_decref(list_of(c, qrt_cluster_tell(c, events)));
    assert_int_equal(qrt_cluster_run_for(c, 10 * MS, NULL), QRT_OK);
    assert_int_equal(qrt_cluster_fork(c, &f), QRT_OK);
    assert_int_equal(qrt_cluster_run_for(c, 10 * MS, NULL), QRT_OK);
    assert_int_equal(qrt_cluster_run_for(f, 10 * MS, NULL), QRT_OK);
    json_t *parent = list_of(c, qrt_cluster_tell(c, events)), *child = list_of(f, qrt_cluster_tell(f, events));
    assert_true(json_array_size(parent) > 10 && json_equal(parent, child));
    json_decref(parent);
    json_decref(child);
    qrt_cluster_free(&c);
    qrt_cluster_free(&f);
}

/* Each message arrives when it was said to. */
static void test_tell_what_is_under_way(void **unused) {
    (void)unused;
    qrt_cluster *c = make("raft");
    assert_int_equal(qrt_cluster_run_for(c, 1000 * MS, "leader"), QRT_OK);
    json_t *list = list_of(c, qrt_cluster_under_way(c)), *one, *e;
    uint64_t events;
    size_t i, k;
    hash_of(c, &events);
    assert_true(json_array_size(list) >= 2); /* it tells both others that it leads */
    assert_int_equal(qrt_cluster_run_for(c, 20 * MS, NULL), QRT_OK);
    json_t *told = list_of(c, qrt_cluster_tell(c, events));
    json_array_foreach(list, i, one) {
        const json_t *message = json_object_get(one, "message"), *arrives = json_object_get(one, "arrives");
        size_t found = 0;
        json_array_foreach(told, k, e) if (json_equal(message, json_object_get(e, "message"))) {
            found++;
            assert_string_equal(json_string_value(json_object_get(e, "kind")), "receive");
            assert_true(json_equal(arrives, json_object_get(e, "time")));
        }
        assert_int_equal(found, 1);
    }
    json_decref(told);
    json_decref(list);
    qrt_cluster_free(&c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tell_follows_a_run),
        cmocka_unit_test(test_tell_follows_a_fork),
        cmocka_unit_test(test_tell_what_is_under_way),
    };
    return cmocka_run_group_tests_name("tell", tests, NULL, NULL);
}
