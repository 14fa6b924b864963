/* The thread pool of campaigns, sweeps and searches (base/pool.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/pool.h"

/* -1 is what the system answers when it cannot count its processors. */
static void test_a_large_machine_gets_the_most_threads(void **state) {
    (void)state;
    static const long cases[][2] = {{-1, 1}, {0, 1}, {1, 1}, {255, 255}, {256, 256}, {257, 256}, {4096, 256}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(thread_pool_jobs(cases[i][0]), cases[i][1]);
}

struct meeting {
    pthread_barrier_t barrier;
    unsigned runs[3];
};

static void meet(void *context, uint64_t number) {
    struct meeting *m = context;
    pthread_barrier_wait(&m->barrier);
    m->runs[number]++;
}

/* Each task waits for the two others. */
static void test_the_tasks_of_a_round_run_at_the_same_time(void **state) {
    (void)state;
    struct meeting m = {0};
    struct thread_pool p;
    pthread_barrier_init(&m.barrier, NULL, 3);
    thread_pool_init(&p, 3, meet, &m);
    for (unsigned round = 1; round <= 10; round++) {
        thread_pool_round(&p, 3);
        for (size_t i = 0; i < 3; i++) assert_int_equal(m.runs[i], round);
    }
    thread_pool_free(&p);
    pthread_barrier_destroy(&m.barrier);
}

/* The three tasks also wait for the caller, so they cannot end before the first poll has returned. */
static void test_a_poll_returns_while_the_tasks_run(void **state) {
    (void)state;
    struct meeting m = {0};
    struct thread_pool p;
    uint64_t done;
    pthread_barrier_init(&m.barrier, NULL, 4);
    thread_pool_init(&p, 3, meet, &m);
    p.tasks = 3;
    assert_int_equal(thread_pool_poll(&p, 0, &done), QRT_MORE);
    assert_int_equal(done, 0);
    pthread_barrier_wait(&m.barrier);
    while (thread_pool_poll(&p, QRT_MILLISECOND, &done) == QRT_MORE) continue;
    assert_int_equal(done, 3);
    for (size_t i = 0; i < 3; i++) assert_int_equal(m.runs[i], 1);
    thread_pool_free(&p);
    pthread_barrier_destroy(&m.barrier);
}

static void add_number(void *sum, uint64_t number) {
    *(uint64_t *)sum += number + 1;
}

/* An interrupted campaign reports its first seeds, without a gap. */
static void test_a_stopped_pool_has_run_its_first_tasks(void **state) {
    (void)state;
    struct thread_pool p;
    uint64_t sum = 0, done = 0;
    thread_pool_init(&p, 1, add_number, &sum);
    p.tasks = UINT64_MAX;
    while (!done) assert_int_equal(thread_pool_poll(&p, 1000, &done), QRT_MORE);
    thread_pool_stop(&p);
    assert_int_equal(p.started, 0);
    assert_int_equal(sum, p.done * (p.done + 1) / 2);
    thread_pool_free(&p);
}

/* A browser gives no thread. A pool then has 0 jobs, and must still return for a progress bar. */
static void test_without_threads_a_poll_returns_between_tasks(void **state) {
    (void)state;
    struct thread_pool p;
    uint64_t sum = 0, done = 0;
    thread_pool_init(&p, 1, add_number, &sum);
    p.jobs = 0;
    p.tasks = 100;
    for (uint64_t polls = 1; polls <= 3; polls++) {
        assert_int_equal(thread_pool_poll(&p, 0, &done), QRT_MORE);
        assert_int_equal(done, polls);
    }
    assert_int_equal(thread_pool_poll(&p, INT64_MAX / 2, &done), QRT_OK);
    assert_int_equal(sum, 5050);
    thread_pool_free(&p);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_large_machine_gets_the_most_threads),
        cmocka_unit_test(test_the_tasks_of_a_round_run_at_the_same_time),
        cmocka_unit_test(test_a_poll_returns_while_the_tasks_run),
        cmocka_unit_test(test_a_stopped_pool_has_run_its_first_tasks),
        cmocka_unit_test(test_without_threads_a_poll_returns_between_tasks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
