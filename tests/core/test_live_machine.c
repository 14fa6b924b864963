/* A state machine of one's own in a live cluster of threads, across the ABI: each node's thread calls its own
 * machines. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "quorate.h"
#include "support/patience.h"
#include "support/symbolizer.h"

struct shared { /* by all machines, and so atomic */
    _Atomic(qrt_cluster *) cluster;
    atomic_int alive, refused, entered;
};

struct sum {
    int64_t value;
    int64_t count;
};

static uint64_t create(void *context) {
    ((struct shared *)context)->alive++;
    return (uint64_t)(uintptr_t)calloc(1, sizeof(struct sum));
}

static void destroy(void *context, uint64_t machine) {
    ((struct shared *)context)->alive--;
    free((void *)(uintptr_t)machine);
}

static struct sum *sum_of(uint64_t machine) {
    return (struct sum *)(uintptr_t)machine;
}

static void query(void *context, uint64_t machine, const uint8_t *command, size_t size, qrt_reply *reply) {
    (void)context, (void)command, (void)size;
    qrt_reply_put(reply, (const uint8_t *)sum_of(machine), sizeof(struct sum));
}

/* It calls the cluster, which a machine must not do: it would wait for itself. */
static void apply(void *context, uint64_t machine, uint64_t index, const uint8_t *command, size_t size,
                  qrt_reply *reply) {
    struct shared *shared = context;
    qrt_cluster *c = shared->cluster;
    (void)index, (void)command;
    if (c && (qrt_cluster_inspect(c, 1) || qrt_last_status(c) != QRT_EBUSY))
        shared->entered++;
    else if (c)
        shared->refused++;
    sum_of(machine)->value += (int64_t)size;
    sum_of(machine)->count++;
    query(context, machine, NULL, 0, reply);
}

static void snapshot(void *context, uint64_t machine, qrt_reply *reply) {
    query(context, machine, NULL, 0, reply);
}

static void restore(void *context, uint64_t machine, const uint8_t *data, size_t size, qrt_reply *reply) {
    (void)context;
    if (size == sizeof(struct sum))
        memcpy(sum_of(machine), data, size);
    else
        qrt_reply_raise(reply, "no sum");
}

static struct sum ask(qrt_cluster *c, uint16_t client, bool read, size_t size) {
    static const uint8_t bytes[256];
    struct sum answer;
    uint64_t ticket;
    int64_t now;
    qrt_result result;
    qrt_status status;
    assert_int_equal(qrt_client_submit_raw(c, client, read, bytes, size, &ticket), QRT_OK);
    assert_int_equal(qrt_cluster_now(c, &now), QRT_OK);
    while ((status = qrt_cluster_await(c, ticket, now + PATIENCE, &result)) == QRT_MORE) continue;
    assert_int_equal(status, QRT_OK);
    if (result.status) print_error("%s\n", qrt_last_error(c));
    assert_int_equal(result.status, QRT_OK);
    assert_int_equal(result.size, sizeof answer);
    memcpy(&answer, result.data, sizeof answer);
    return answer;
}

static void fault(qrt_cluster *c, const char *directive) {
    assert_int_equal(qrt_cluster_fault(c, directive), QRT_OK);
}

/* Each command counts once, on every node, through crashes and snapshots; and what was made is destroyed. */
static void test_live_machine_of_ones_own(void **state) {
    struct shared shared = {.cluster = NULL};
    qrt_machine m = {"sum", &shared, create, destroy, apply, query, snapshot, restore};
    const qrt_option options[] = {{"runtime", "live"},
                                  {"nodes", "3"},
                                  {"snapshot_threshold", "20"},
                                  {"snapshot_keep", "2"},
                                  {"timeout", PATIENCE_TEXT}};
    qrt_cluster *c = NULL;
    uint16_t client;
    int64_t expected = 0;
    (void)state;
    assert_int_equal(qrt_cluster_new(&c, "raft", options, 5, &m), QRT_OK);
    assert_int_equal(qrt_client_new(c, &client), QRT_OK);
    shared.cluster = c;
    for (int i = 1; i <= 100; i++) {
        if (i % 40 == 10) fault(c, "{\"do\": \"crash\", \"node\": \"leader\"}");
        if (i % 40 == 30) fault(c, "{\"do\": \"restart\", \"node\": \"all\"}");
        expected += i;
        assert_int_equal(ask(c, client, false, (size_t)i).value, expected);
    }
    assert_int_equal(ask(c, client, true, 0).count, 100);
    assert_true(shared.refused >= 200);
    assert_int_equal(shared.entered, 0);
    while (qrt_cluster_check(c, 20, 0) == QRT_MORE) continue;
    assert_non_null(strstr(qrt_cluster_report(c), "\"state-machine-safety\""));
    assert_null(strstr(qrt_cluster_report(c), "violated"));
    shared.cluster = NULL;
    qrt_cluster_free(&c);
    assert_int_equal(shared.alive, 0);
}

/* Bad input: as processes, its nodes would need a program that has the machine. */
static void test_live_machine_needs_a_program(void **state) {
    struct shared shared = {.cluster = NULL};
    qrt_machine m = {"sum", &shared, create, destroy, apply, query, snapshot, restore};
    const qrt_option options[] = {{"runtime", "live"}, {"transport", "ipc"}};
    const char *const wrong[] = {"/there/is/no/such/program", NULL};
    const qrt_launch launch = {.argv = wrong};
    qrt_cluster *c = NULL;
    (void)state;
    assert_int_equal(qrt_cluster_new(&c, "raft", options, 2, &m), QRT_EUNSUPPORTED);
    assert_non_null(strstr(qrt_last_error(NULL), "qrt_cluster_new_machine"));
    assert_int_equal(qrt_cluster_new_machine(&c, "raft", options, 1, &m, &launch), QRT_EUNSUPPORTED);
    assert_int_equal(qrt_cluster_new_machine(&c, "raft", options, 2, &m, &launch), QRT_ESCRIPT);
    assert_non_null(strstr(qrt_last_error(NULL), "no/such/program cannot be started"));
    assert_int_equal(qrt_serve("/there/is/no/such/file", 1, NULL, false, &m), QRT_EIO);
    assert_int_equal(shared.alive, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_live_machine_of_ones_own),
        cmocka_unit_test(test_live_machine_needs_a_program),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
