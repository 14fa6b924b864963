/* The time that a script's handlers may take in one run of a grade: processor time, and ten times as much asleep. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "abi/cluster.h"
#include "base/stopwatch.h"

#define MS INT64_C(1000000)
#define LIMIT (50 * MS)

static uint64_t create(void *context, uint16_t id, const uint16_t *peers, size_t count) {
    (void)context, (void)peers, (void)count;
    return id;
}

static void destroy(void *context, uint64_t node) {
    (void)context, (void)node;
}

static void tell(void *context, uint64_t node, qrt_reply *reply) {
    (void)context, (void)node, (void)reply;
}

static void load(void *context, uint64_t node, const uint8_t *state, size_t size, qrt_reply *reply) {
    (void)context, (void)node, (void)state, (void)size, (void)reply;
}

static void start(void *context, uint64_t node, qrt_ctx *x, uint8_t how, const uint8_t *stored, size_t size) {
    (void)context, (void)node, (void)x, (void)how, (void)stored, (void)size;
}

static void message(void *context, uint64_t node, qrt_ctx *x, uint16_t from, const uint8_t *data, size_t size) {
    (void)context, (void)node, (void)x, (void)from, (void)data, (void)size;
}

static void timer(void *context, uint64_t node, qrt_ctx *x, const char *name) {
    (void)context, (void)node, (void)x, (void)name;
}

/* Works or sleeps for 60 % of the limit. */
static void propose(void *context, uint64_t node, qrt_ctx *x, uint64_t ticket, const uint8_t *value, size_t size) {
    (void)context, (void)node, (void)x, (void)ticket, (void)size;
    int64_t until = stopwatch_work_ns() + LIMIT * 6 / 10;
    if (*value == 's') nanosleep(&(struct timespec){0, LIMIT * 6 / 10}, NULL);
    while (*value == 'w' && stopwatch_work_ns() < until) continue;
}

/* Counts such proposals until the time limit is reached. The reason begins with `why`, and then gives `seconds`. */
static int proposals_until_late(const char *value, const char *why, double *seconds) {
    const qrt_script script = {"slow", "",   NULL,  NULL,    create, destroy, tell,
                               load,   tell, start, message, timer,  propose};
    qrt_cluster *c;
    uint64_t ticket;
    int count = 0;
    assert_int_equal(qrt_cluster_new_script(&c, &script, NULL, 0), QRT_OK);
    own_script_time(c->own.script, LIMIT);
    for (; !own_script_late(c->own.script) && count < 1000; count++) {
        assert_int_equal(qrt_cluster_propose(c, 1, (const uint8_t *)value, strlen(value), &ticket), QRT_OK);
        assert_int_equal(qrt_cluster_run_for(c, MS, NULL), QRT_OK);
    }
    assert_non_null(own_script_late(c->own.script));
    assert_memory_equal(own_script_late(c->own.script), why, strlen(why));
    *seconds = strtod(own_script_late(c->own.script) + strlen(why), NULL);
    qrt_cluster_free(&c);
    return count;
}

/* Only processor time counts, however long other programs run in between. */
static void test_script_time_counts_work(void **state) {
    (void)state;
    double seconds;
    int64_t before = stopwatch_work_ns();
    assert_in_range(proposals_until_late("work", "its code took ", &seconds), 1, 2);
    assert_true(stopwatch_work_ns() - before >= LIMIT);
    assert_true(seconds >= (double)LIMIT / 1e9);
}

/* Two such sleeps would be over the limit in real time; seventeen are ten times the limit. */
static void test_script_time_ends_what_sleeps(void **state) {
    (void)state;
    double seconds;
    proposals_until_late("sleep", "its code waited ", &seconds);
    assert_true(seconds >= 10 * (double)LIMIT / 1e9);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_script_time_counts_work),
        cmocka_unit_test(test_script_time_ends_what_sleeps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
