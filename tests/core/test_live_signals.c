/* The host program may have a profiler or timer whose signal interrupts system calls a thousand times a second, with a
 * handler that does not restart them. Live clusters must still open, answer and close, without a hang, a failure or a
 * leaked descriptor. QUORATE_OPENINGS sets the number of clusters of threads (100); one in fifty uses processes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <dirent.h>
#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

#include <cmocka.h>

#include "cluster/cluster.h"
#include "cluster/reports/values.h"
#include "support/patience.h"
#include "support/slow.h"
#include "support/symbolizer.h"

#define STUCK 120000 /* after this many signals the test counts as stuck */
#define ELECTS 10    /* every n-th cluster does more than open and close */

static volatile sig_atomic_t signals, idle;

static void on_signal(int number) {
    static const char stuck[] = "stuck: see where, with a debugger\n";
    (void)number;
    signals = signals + 1;
    idle = idle + 1;
    if (idle < STUCK) return;
    if (write(2, stuck, sizeof stuck - 1) > 0) abort();
}

static void ring(long every_us) {
    struct sigaction a = {.sa_handler = on_signal};
    struct itimerval t = {{0, every_us}, {0, every_us}};
    assert_int_equal(sigaction(SIGALRM, &a, NULL), 0);
    assert_int_equal(setitimer(ITIMER_REAL, &t, NULL), 0);
}

static unsigned descriptors(void) {
    unsigned count = 0;
    DIR *d = opendir("/proc/self/fd");
    assert_non_null(d);
    while (readdir(d)) count++;
    closedir(d);
    return count;
}

static void live_once(const char *transport, bool elects) {
    qrt_option settings[] = {{"runtime", "live"},          {"transport", transport},       {"nodes", "3"},
                             {"election_timeout", "50ms"}, {"heartbeat_interval", "10ms"}, {"record", "none"}};
    struct error e = {0};
    qrt_result result;
    uint64_t ticket;
    struct cluster *c = cluster_new("raft", settings, sizeof settings / sizeof *settings, NULL, &e);
    assert_string_equal(e.text, "");
    for (uint16_t i = 1; i <= 3; i++)
        assert_non_null(report_inspect(c, i, &e)); /* an order, which must wake the node */
    if (elects) {
        int64_t until = c->class->now(c->runtime) + PATIENCE;
        assert_int_equal(cluster_run(c, until, "leader", 0, &e), QRT_OK);
        assert_int_equal(cluster_propose(c, 0, bytes_text("x"), &ticket, &e), QRT_OK);
        assert_int_equal(cluster_await(c, ticket, until, 0, &result, &e), QRT_OK);
    }
    cluster_free(c);
    idle = 0;
}

static void open_and_close(const char *transport, unsigned count) {
    live_once(transport, true); /* does the one-time allocations */
    unsigned before = descriptors();
    int came = signals;
    ring(1000);
    for (unsigned i = 0; i < count; i++) live_once(transport, i % ELECTS == 0);
    ring(0);
    assert_in_range(descriptors(), before - SYMBOLIZER_PIPES, before + SYMBOLIZER_PIPES);
    assert_true(signals - came > 10);
}

static unsigned openings(void) {
    const char *text = getenv("QUORATE_OPENINGS");
    return text ? (unsigned)strtoul(text, NULL, 10) : 100;
}

static void test_live_threads_under_signals(void **state) {
    (void)state;
    open_and_close("inproc", openings());
}

static void test_live_processes_under_signals(void **state) {
    (void)state;
    open_and_close("tcp", (openings() + 49) / 50);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_live_threads_under_signals)),
        cmocka_unit_test(test_live_processes_under_signals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
