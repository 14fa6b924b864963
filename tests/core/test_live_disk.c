/* Live nodes whose sync fails or is slow. This program replaces fdatasync to inject that. The nodes are threads, and
 * are told apart by their folders. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <stdatomic.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "cluster/cluster.h"
#include "support/folder.h"
#include "support/patience.h"
#include "support/slow.h"

#define SECOND INT64_C(1000000000)
#define NODES 3

static atomic_int failing[NODES + 1];     /* errno of the node's next sync */
static atomic_bool held[NODES + 1];       /* its syncs wait until this is false */
static atomic_uint syncs_made[NODES + 1]; /* that it has asked for */
static atomic_bool saves_held;            /* the same for syncs of checkpoints, anywhere */
static atomic_uint saving;                /* bit i: node i has begun such a sync */
static atomic_uint saves;                 /* such syncs that have ended */
static atomic_bool saving_fails;          /* one of them fails */

static void path_of(int fd, char path[512]) {
    char link[64];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t size = readlink(link, path, 511);
    path[size < 0 ? 0 : size] = 0;
}

/* The node that a file belongs to, by its folder .../n<node>/. */
static unsigned node_of(const char *path) {
    char *slash = strrchr(path, '/');
    unsigned node = slash && slash - path >= 3 && !strncmp(slash - 3, "/n", 2) ? (unsigned)(slash[-1] - '0') : 0;
    return node <= NODES ? node : 0;
}

static int sync_checkpoint(int fd, unsigned node) {
    atomic_fetch_or(&saving, 1u << node);
    while (atomic_load(&saves_held)) nap();
    errno = atomic_exchange(&saving_fails, false) ? EIO : 0;
    int result = errno ? -1 : (int)syscall(SYS_fdatasync, fd);
    atomic_fetch_add(&saves, 1);
    return result;
}

int fdatasync(int fd) {
    char path[512];
    path_of(fd, path);
    unsigned node = node_of(path);
    if (strstr(path, "/checkpoint")) return sync_checkpoint(fd, node);
    int number = atomic_exchange(&failing[node], 0);
    atomic_fetch_add(&syncs_made[node], 1);
    while (atomic_load(&held[node])) nap();
    errno = number;
    return number ? -1 : (int)syscall(SYS_fdatasync, fd);
}

static struct cluster *cluster_with(const char *snapshot_threshold) {
    qrt_option settings[] = {{"runtime", "live"},
                             {"nodes", "3"},
                             {"disk", "folder"},
                             {"data", folder},
                             {"election_timeout", "200ms"},
                             {"log", "error"},
                             {"timeout", PATIENCE_TEXT},
                             {"snapshot_threshold", snapshot_threshold}};
    struct error e = {0};
    struct cluster *c = cluster_new("raft", settings, sizeof settings / sizeof *settings, NULL, &e);
    if (!c) fail_msg("%s", e.text);
    return c;
}

static struct cluster *cluster_on_disk(void) {
    return cluster_with("8192");
}

static void wait_for(struct cluster *c, const char *condition) {
    struct error e = {0};
    if (cluster_run(c, c->class->now(c->runtime) + PATIENCE, condition, 0, &e)) fail_msg("%s: %s", condition, e.text);
}

static uint16_t wait_leader(struct cluster *c) {
    uint16_t leader;
    while (!(leader = c->class->leader(c->runtime))) wait_for(c, "leader"); /* a leader may step down at any time */
    return leader;
}

static struct node_view view_of(struct cluster *c, uint16_t node) {
    struct node_view v;
    c->class->view(c->runtime, node, &v);
    return v;
}

static uint64_t propose(struct cluster *c, uint16_t node) {
    struct error e = {0};
    uint64_t ticket;
    if (cluster_propose(c, node, bytes_text("x"), &ticket, &e)) fail_msg("%s", e.text);
    return ticket;
}

static qrt_status outcome(struct cluster *c, uint64_t ticket) {
    struct error e = {0};
    qrt_result result;
    if (cluster_await(c, ticket, c->class->now(c->runtime) + PATIENCE, 0, &result, &e)) fail_msg("%s", e.text);
    return result.status;
}

/* Proposes at the leader, and retries if the leader changes meanwhile. */
static void commit(struct cluster *c) {
    qrt_status status = QRT_EUNKNOWN;
    for (int64_t until = c->class->now(c->runtime) + PATIENCE;
         status == QRT_EUNKNOWN && c->class->now(c->runtime) < until;)
        status = outcome(c, propose(c, 0));
    assert_int_equal(status, QRT_OK);
}

static void restart(struct cluster *c, uint16_t node) {
    struct plan plan = {0};
    struct directive d;
    char text[64];
    snprintf(text, sizeof text, "{\"do\": \"restart\", \"node\": %u}", node);
    assert_int_equal(directive_parse(&d, bytes_text(text), NODES, NULL), QRT_OK);
    plan_add(&plan, &d);
    c->class->fault(c->runtime, &plan, NULL);
    plan_free(&plan);
}

static void free_checked(struct cluster *c) {
    struct error e = {0};
    while (cluster_check(c, 20, 0, 20000000, &e) == QRT_MORE) continue;
    if (cluster_verdict(c) != VERDICT_OK) fail_msg("%s", buffer_text(&c->report));
    cluster_free(c);
}

/* A node whose sync has failed stops, and says why. It never syncs again, even when told to restart, because a second
 * sync might succeed although the data is gone. The others go on. */
static void test_live_a_failed_sync_stops_its_node(void **state) {
    (void)state;
    for (int of_leader = 0; of_leader < 2; of_leader++) {
        struct cluster *c = cluster_on_disk();
        commit(c);
        uint16_t leader = wait_leader(c), victim = of_leader ? leader : leader % 3 + 1;
        atomic_store(&failing[victim], EIO);
        uint64_t ticket = propose(c, leader);
        int64_t until = c->class->now(c->runtime) + PATIENCE;
        while (view_of(c, victim).up && c->class->now(c->runtime) < until)
            assert_int_equal(cluster_run(c, c->class->now(c->runtime) + SECOND / 100, NULL, 0, NULL), QRT_OK);
        unsigned asked = atomic_load(&syncs_made[victim]);
        assert_non_null(strstr(view_of(c, victim).why_down, "syncing"));
        assert_non_null(strstr(view_of(c, victim).why_down, strerror(EIO)));
        qrt_status ended = outcome(c, ticket);
        assert_true(ended == QRT_OK || (of_leader && ended == QRT_EUNKNOWN));
        wait_leader(c);
        commit(c);
        assert_int_equal(atomic_load(&syncs_made[victim]), asked);
        restart(c, victim);
        assert_non_null(strstr(view_of(c, victim).why_down, "an earlier sync"));
        assert_int_equal(atomic_load(&syncs_made[victim]), asked);
        free_checked(c);
        folder_remove(NULL);
        folder_make(NULL);
    }
}

/* A leader whose disk hangs is replaced by a node with a working disk, and writes go on before that sync has ended. */
static void test_live_a_slow_disk_does_not_lead(void **state) {
    (void)state;
    struct cluster *c = cluster_on_disk();
    char condition[32];
    commit(c);
    uint16_t leader = wait_leader(c);
    snprintf(condition, sizeof condition, "leader != %u", leader);
    atomic_store(&held[leader], true);
    propose(c, leader);
    wait_for(c, condition);
    commit(c);
    atomic_store(&held[leader], false);
    free_checked(c);
}

/* All nodes save a checkpoint whose sync hangs, and writes are acknowledged meanwhile. Each finds the next checkpoint
 * as well. */
static void test_live_a_checkpoint_holds_up_nobody(void **state) {
    (void)state;
    struct cluster *c = cluster_with("20");
    atomic_store(&saves, 0);
    atomic_store(&saving, 0);
    atomic_store(&saves_held, true);
    for (int i = 0; i < PATIENCE_MS && atomic_load(&saving) != (2u << NODES) - 2; i++) commit(c);
    assert_int_equal(atomic_load(&saving), (2u << NODES) - 2);
    for (int i = 0; i < 100; i++) commit(c);
    assert_int_equal(atomic_load(&saves), 0);
    atomic_store(&saves_held, false);
    for (int i = 0; i < PATIENCE_MS && atomic_load(&saves) < 2 * NODES; i++) commit(c);
    assert_true(atomic_load(&saves) >= 2 * NODES);
    free_checked(c);
}

/* A failed sync of a checkpoint stops the node like any other failed sync. */
static void test_live_a_failed_checkpoint_stops_its_node(void **state) {
    (void)state;
    struct cluster *c = cluster_with("20");
    uint16_t down = 0;
    wait_leader(c);
    atomic_store(&saving_fails, true);
    int64_t until = c->class->now(c->runtime) + PATIENCE;
    while (!down && c->class->now(c->runtime) < until) {
        propose(c, 0);
        assert_int_equal(cluster_run(c, c->class->now(c->runtime) + SECOND / 100, NULL, 0, NULL), QRT_OK);
        for (uint16_t i = 1; i <= NODES; i++)
            if (!view_of(c, i).up) down = i;
    }
    assert_int_not_equal(down, 0);
    assert_non_null(strstr(view_of(c, down).why_down, "checkpoint"));
    assert_non_null(strstr(view_of(c, down).why_down, strerror(EIO)));
    wait_leader(c);
    commit(c);
    free_checked(c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test_setup_teardown(test_live_a_failed_sync_stops_its_node, folder_make, folder_remove)),
        cmocka_unit_test_setup_teardown(test_live_a_slow_disk_does_not_lead, folder_make, folder_remove),
        slow(cmocka_unit_test_setup_teardown(test_live_a_checkpoint_holds_up_nobody, folder_make, folder_remove)),
        cmocka_unit_test_setup_teardown(test_live_a_failed_checkpoint_stops_its_node, folder_make, folder_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
