/* A mutex that is shared with a process which dies while it holds it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/os/live/system.h"
#include "support/symbolizer.h"

#define WAITERS 3
#define SETTLE_NS 30000000 /* by then the threads probably wait; if not, the test only shows less */

struct guarded {
    os_mutex mutex;
    atomic_bool held;
    int count;
};

static void *count_once(void *context) {
    struct guarded *g = context;
    robust_lock(&g->mutex);
    g->count++;
    os_unlock(&g->mutex);
    return NULL;
}

static void test_live_waiters_get_the_mutex_of_a_killed_process(void **state) {
    (void)state;
    pthread_t waiters[WAITERS];
    struct guarded *g = mmap(NULL, sizeof *g, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(g, MAP_FAILED);
    thread_mutex(&g->mutex, true);
    pid_t holder = fork();
    assert_int_not_equal(holder, -1);
    if (!holder) {
        robust_lock(&g->mutex);
        atomic_store(&g->held, true);
        for (;;) pause();
    }
    while (!atomic_load(&g->held)) os_sleep(100000);
    for (int i = 0; i < WAITERS; i++) assert_int_equal(pthread_create(&waiters[i], NULL, count_once, g), 0);
    os_sleep(SETTLE_NS);
    kill(holder, SIGKILL);
    for (int i = 0; i < WAITERS; i++) pthread_join(waiters[i], NULL);
    assert_int_equal(waitpid(holder, NULL, 0), holder);
    assert_int_equal(g->count, WAITERS);
    munmap(g, sizeof *g);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_live_waiters_get_the_mutex_of_a_killed_process)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
