/* Threads that share one live cluster: their calls take turns, and those that wait let the others in. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <pthread.h>

#include <cmocka.h>

#include "quorate.h"
#include "support/patience.h"
#include "support/slow.h"

enum { THREADS = 8, WRITES = 40 };

#define FOR_EVER INT64_MAX

struct thread {
    pthread_t id;
    qrt_cluster *cluster;
    int number, wrong;
    qrt_status call, outcome;
    char why[400];
    atomic_bool began, *free;
};

static qrt_cluster *make(const char *timeout) {
    const qrt_option options[] = {{"runtime", "live"}, {"nodes", "3"}, {"timeout", timeout}};
    qrt_cluster *c = NULL;
    assert_int_equal(qrt_cluster_new(&c, "raft", options, 3, NULL), QRT_OK);
    return c;
}

static void start(struct thread *threads, int count, qrt_cluster *c, void *(*body)(void *)) {
    for (int i = 0; i < count; i++) {
        threads[i] = (struct thread){.cluster = c, .number = i, .free = threads[i].free};
        assert_int_equal(pthread_create(&threads[i].id, NULL, body, &threads[i]), 0);
    }
}

/* By any client that is free. */
static qrt_status operate(qrt_cluster *c, uint8_t operation, const char *value, qrt_result *result) {
    const qrt_command command = {operation, (const uint8_t *)"k", (const uint8_t *)value, NULL, 1, strlen(value), 0};
    uint64_t ticket;
    qrt_status status = qrt_client_submit(c, 0, &command, &ticket);
    return status ? status : qrt_cluster_await_for(c, ticket, PATIENCE, result);
}

static void *append(void *self) {
    struct thread *t = self;
    for (int i = 0; i < WRITES; i++) {
        char text[16];
        qrt_result result;
        snprintf(text, sizeof text, "%d.%d,", t->number, i);
        t->wrong += operate(t->cluster, QRT_APPEND, text, &result) || result.status;
        t->wrong += !qrt_cluster_status(t->cluster);
    }
    return NULL;
}

static int times_in(const char *text, const char *part) {
    int count = 0;
    for (const char *at = text; (at = strstr(at, part)); at++) count++;
    return count;
}

/* Each write is executed once, also those that a leader's crash cuts short. */
static void test_live_threads_write_once(void **state) {
    struct thread threads[THREADS] = {0};
    qrt_cluster *c = make(PATIENCE_TEXT);
    qrt_result result;
    (void)state;
    start(threads, THREADS, c, append);
    assert_int_equal(qrt_cluster_run_for(c, PATIENCE, "commit >= 100"), QRT_OK);
    assert_int_equal(qrt_cluster_fault(c, "{\"do\": \"crash\", \"node\": \"leader\"}"), QRT_OK);
    for (int i = 0; i < THREADS; i++) {
        pthread_join(threads[i].id, NULL);
        assert_int_equal(threads[i].wrong, 0);
    }
    assert_int_equal(qrt_hold(c), QRT_OK); /* the value is the handle's until its next call */
    assert_int_equal(operate(c, QRT_GET, "", &result), QRT_OK);
    for (int i = 0; i < THREADS * WRITES; i++) {
        char text[16];
        snprintf(text, sizeof text, ",%d.%d,", i / WRITES, i % WRITES);
        int first = !strncmp((const char *)result.data, text + 1, strlen(text + 1));
        assert_int_equal(first + times_in((const char *)result.data, text), 1);
    }
    assert_int_equal(qrt_release(c), QRT_OK);
    qrt_cluster_free(&c);
}

static void *ask_now(void *self) {
    struct thread *t = self;
    int64_t now;
    atomic_store(&t->began, true);
    t->call = qrt_cluster_now(t->cluster, &now);
    t->wrong = !atomic_load(t->free);
    return NULL;
}

/* While one thread holds the cluster, the others wait. */
static void test_live_threads_wait_for_a_held_cluster(void **state) {
    atomic_bool released = false;
    struct thread t = {.free = &released};
    qrt_cluster *c = make(PATIENCE_TEXT);
    int64_t now;
    (void)state;
    assert_int_equal(qrt_hold(c), QRT_OK);
    start(&t, 1, c, ask_now);
    while (!atomic_load(&t.began)) continue;
    for (int i = 0; i < 100; i++) assert_int_equal(qrt_cluster_now(c, &now), QRT_OK);
    atomic_store(&released, true);
    assert_int_equal(qrt_release(c), QRT_OK);
    pthread_join(t.id, NULL);
    assert_int_equal(t.call, QRT_OK);
    assert_int_equal(t.wrong, 0);
    qrt_cluster_free(&c);
}

static void *wait_long(void *self) {
    struct thread *t = self;
    qrt_result result = {0};
    uint64_t ticket;
    t->wrong = qrt_hold(t->cluster) != QRT_OK; /* from now on other threads get a turn only while this one waits */
    atomic_store(&t->began, true);
    if (t->number % 2) {
        while ((t->call = qrt_cluster_run(t->cluster, FOR_EVER, "leader")) == QRT_MORE) continue;
    } else {
        const qrt_command put = {QRT_PUT, (const uint8_t *)"k", (const uint8_t *)"1", NULL, 1, 1, 0};
        t->call = qrt_client_submit(t->cluster, 0, &put, &ticket);
        while (!t->call && (t->call = qrt_cluster_await(t->cluster, ticket, FOR_EVER, &result)) == QRT_MORE)
            t->call = QRT_OK;
    }
    t->outcome = result.status;
    snprintf(t->why, sizeof t->why, "%s", qrt_last_error(t->cluster));
    qrt_status released = qrt_release(t->cluster);
    t->wrong += released != QRT_OK && released != QRT_ECLOSED;
    return NULL;
}

/* A thread that waits on a cluster while another closes it gets an error that says so, and the outcome of its write. */
static void test_live_threads_close_while_others_wait(void **state) {
    struct thread threads[THREADS] = {0};
    qrt_cluster *c = make(PATIENCE_TEXT);
    (void)state;
    assert_int_equal(qrt_cluster_fault(c, "{\"do\": \"crash\", \"node\": \"all\"}"), QRT_OK);
    start(threads, THREADS, c, wait_long);
    for (int i = 0; i < THREADS; i++)
        while (!atomic_load(&threads[i].began)) continue;
    qrt_cluster *kept = c;
    qrt_cluster_free(&kept); /* refused: other threads still use the handle */
    assert_ptr_equal(kept, c);
    assert_int_equal(qrt_close(c), QRT_OK);
    for (int i = 0; i < THREADS; i++) {
        struct thread *t = &threads[i];
        pthread_join(t->id, NULL);
        assert_int_equal(t->wrong, 0);
        bool told = t->call == QRT_ECLOSED || (!t->call && (t->outcome == QRT_EUNKNOWN || t->outcome == QRT_EFAILED));
        if (!told || !strstr(t->why, "closed")) fail_msg("thread %d: %d, %d, %s", i, t->call, t->outcome, t->why);
    }
    qrt_cluster_free(&c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_live_threads_write_once)),
        cmocka_unit_test(test_live_threads_wait_for_a_held_cluster),
        cmocka_unit_test(test_live_threads_close_while_others_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
