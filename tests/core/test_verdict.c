/* Verdicts and waiting from a C user's side: one call each, without a loop or a deadline. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"
#include "support/slow.h"

#define MISTAKEN "{\"protocol\": \"raft\", \"seeds\": 20, \"bug\": \"vote-before-sync\"}"
#define RIGHT "{\"protocol\": \"raft\", \"seeds\": 4}"

static void must(qrt_status s, const void *handle) {
    if (s) fail_msg("%s: %s", qrt_status_name(s), qrt_last_error(handle));
}

static qrt_cluster *make(const char *option, const char *value) {
    const qrt_option options[] = {{"seed", "7"}, {option, value}};
    qrt_cluster *c = NULL;
    must(qrt_cluster_new(&c, "raft", options, 2, NULL), NULL);
    return c;
}

static uint64_t hash(qrt_cluster *c) {
    uint64_t hash;
    must(qrt_cluster_hash(c, &hash, NULL), c);
    return hash;
}

static qrt_verdict verdict_of(qrt_cluster *c) {
    qrt_verdict v = QRT_VERDICT_DIFFERS;
    must(qrt_cluster_verdict(c, &v), c);
    return v;
}

/* Running for a duration gives the same run as running in slices up to the deadline. */
static void test_durations(void **unused) {
    (void)unused;
    qrt_cluster *a = make("nodes", "3"), *b = make("nodes", "3");
    qrt_result x, y;
    uint64_t ticket;
    qrt_status s;
    must(qrt_cluster_run_for(a, QRT_SECOND, "leader"), a);
    must(qrt_cluster_propose(a, 0, (const uint8_t *)"x", 1, &ticket), a);
    must(qrt_cluster_await_for(a, ticket, QRT_SECOND, &x), a);
    must(qrt_cluster_run_for(a, 20 * QRT_MILLISECOND, NULL), a);

    must(qrt_slice(b, 0), b);
    while ((s = qrt_cluster_run(b, QRT_SECOND, "leader")) == QRT_MORE) continue;
    must(s, b);
    must(qrt_cluster_propose(b, 0, (const uint8_t *)"x", 1, &ticket), b);
    while ((s = qrt_cluster_await(b, ticket, 2 * QRT_SECOND, &y)) == QRT_MORE) continue;
    must(s, b);
    int64_t now, then;
    must(qrt_cluster_now(b, &now), b);
    while ((s = qrt_cluster_run(b, now + 20 * QRT_MILLISECOND, NULL)) == QRT_MORE) continue;
    must(s, b);
    assert_int_equal(x.status, QRT_OK);
    assert_int_equal(x.latency_ns, y.latency_ns);
    assert_int_equal(hash(a), hash(b));

    must(qrt_cluster_now(a, &now), a);
    assert_int_equal(qrt_cluster_run_for(a, 5 * QRT_MILLISECOND, "term >= 99"), QRT_ETIMEOUT);
    must(qrt_cluster_now(a, &then), a);
    assert_int_equal(then - now, 5 * QRT_MILLISECOND);
    assert_int_equal(qrt_cluster_run_for(a, -1, NULL), QRT_ERANGE);
    assert_non_null(strstr(qrt_last_error(a), "negative"));
    assert_int_equal(qrt_cluster_run_for(a, INT64_MAX, NULL), QRT_ERANGE); /* it would never return */
    assert_int_equal(qrt_cluster_await_for(a, ticket, -1, &x), QRT_ERANGE);
    assert_int_equal(qrt_cluster_await_for(a, ticket, 1, NULL), QRT_EINVAL);
    qrt_cluster_free(&a);
    qrt_cluster_free(&b);
}

/* The verdict covers the whole run so far, and respects the budget of the user's last check. */
static void test_verdict_of_a_cluster(void **unused) {
    (void)unused;
    qrt_cluster *c = make("nodes", "3");
    must(qrt_cluster_load(c, "{\"clients\": 8, \"operations\": 400, \"keys\": 1}"), c);
    must(qrt_cluster_run_for(c, 60 * QRT_SECOND, "idle"), c);
    assert_int_equal(verdict_of(c), QRT_VERDICT_OK);
    assert_non_null(strstr(qrt_cluster_report(c), "\"verdict\": \"ok\""));
    while (qrt_cluster_check(c, 1e-9, 0) == QRT_MORE) continue;
    assert_int_equal(verdict_of(c), QRT_VERDICT_UNKNOWN);
    must(qrt_cluster_run_for(c, QRT_SECOND, NULL), c);
    assert_int_equal(verdict_of(c), QRT_VERDICT_UNKNOWN);
    while (qrt_cluster_check(c, 0, 0) == QRT_MORE) continue;
    assert_int_equal(verdict_of(c), QRT_VERDICT_OK);
    assert_int_equal(qrt_cluster_verdict(c, NULL), QRT_EINVAL);
    qrt_cluster_free(&c);
}

static qrt_verdict campaign(const char *spec, uint64_t *violated) {
    qrt_campaign *c = NULL;
    qrt_verdict v = QRT_VERDICT_DIFFERS;
    size_t count;
    must(qrt_campaign_new(&c, spec), NULL);
    must(qrt_campaign_verdict(c, &v), c);
    const qrt_campaign_row *rows = qrt_campaign_rows(c, &count);
    for (size_t i = 0; i < count; i++)
        if (rows[i].verdict == QRT_VERDICT_VIOLATED) *violated = rows[i].seed;
    qrt_campaign_free(&c);
    return v;
}

/* A violated seed is violated in its replay too. */
static void test_verdict_of_a_campaign(void **unused) {
    (void)unused;
    uint64_t seed = 0;
    assert_int_equal(campaign(RIGHT, &seed), QRT_VERDICT_OK);
    assert_int_equal(seed, 0);
    assert_int_equal(campaign(MISTAKEN, &seed), QRT_VERDICT_VIOLATED);
    assert_int_not_equal(seed, 0);
    qrt_cluster *run = NULL;
    must(qrt_cluster_replay(&run, qrt_campaign_run_file(MISTAKEN, seed)), NULL);
    assert_int_equal(verdict_of(run), QRT_VERDICT_VIOLATED);
    qrt_cluster_free(&run);

    qrt_campaign *own = NULL; /* whose seeds the caller runs: it does not wait for them */
    qrt_verdict v;
    must(qrt_campaign_new_script(&own, NULL, RIGHT), NULL);
    assert_int_equal(qrt_campaign_verdict(own, &v), QRT_EINVAL);
    assert_int_equal(v, QRT_VERDICT_UNKNOWN);
    assert_non_null(strstr(qrt_last_error(own), "still running; run each seed from qrt_campaign_next"));
    qrt_campaign_free(&own);
}

static void test_verdict_of_a_history(void **unused) {
    (void)unused;
    static const struct {
        const char *read;
        qrt_verdict verdict;
    } histories[] = {{"1", QRT_VERDICT_OK}, {"2", QRT_VERDICT_VIOLATED}};
    for (size_t i = 0; i < 2; i++) {
        char text[256];
        qrt_history *h = NULL;
        qrt_verdict v;
        snprintf(text, sizeof text,
                 "{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n"
                 "{:process 1, :type :invoke, :f :read, :value nil}\n{:process 1, :type :ok, :f :read, :value %s}\n",
                 histories[i].read);
        must(qrt_history_parse(&h, text, strlen(text)), NULL);
        assert_int_equal(qrt_history_verdict(h, &v), QRT_EINVAL);
        assert_non_null(strstr(qrt_last_error(h), "qrt_history_check"));
        assert_true(qrt_history_check(h, "cas-register", NULL, 0, 0) >= QRT_OK);
        must(qrt_history_verdict(h, &v), h);
        assert_int_equal(v, histories[i].verdict);
        qrt_history_free(&h);
    }
}

static qrt_verdict replayed(const char *folder, const char *bug) {
    qrt_replay *r = NULL;
    qrt_verdict v = QRT_VERDICT_STUCK;
    must(qrt_replay_new(&r, folder, bug), NULL);
    must(qrt_replay_verdict(r, &v), r);
    char words[64];
    snprintf(words, sizeof words, "\"verdict\": \"%s\"", qrt_verdict_name(v));
    assert_non_null(strstr(qrt_replay_report(r), words));
    qrt_replay_free(&r);
    return v;
}

static void test_verdict_of_a_capture(void **unused) {
    (void)unused;
    char folder[] = "/tmp/quorate-verdict-XXXXXX", capture[64], remove[64];
    assert_non_null(mkdtemp(folder));
    snprintf(capture, sizeof capture, "%s/capture", folder);
    snprintf(remove, sizeof remove, "rm -r %s", folder);
    qrt_cluster *c = make("capture", capture);
    must(qrt_cluster_run_for(c, QRT_SECOND, "leader"), c);
    qrt_cluster_free(&c);
    assert_int_equal(replayed(capture, NULL), QRT_VERDICT_OK);
    assert_int_equal(replayed(capture, "vote-before-sync"), QRT_VERDICT_DIFFERS);
    assert_int_equal(system(remove), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_durations),
        cmocka_unit_test(test_verdict_of_a_cluster),
        slow(cmocka_unit_test(test_verdict_of_a_campaign)),
        cmocka_unit_test(test_verdict_of_a_history),
        cmocka_unit_test(test_verdict_of_a_capture),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
