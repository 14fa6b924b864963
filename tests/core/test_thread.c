/* A mutex that survives a process dying while it holds or unlocks it: every waiter still gets the mutex. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/os/linux.h"
#include "base/os/live/system.h"
#include "support/patience.h"
#include "support/slow.h"

enum { KILLS = 300, THREADS = 2 };

struct shared {
    pthread_mutex_t mutex;
    char guarded[2000];
};

static struct shared *shared;
static atomic_ulong turns[THREADS];
static atomic_bool over;

static void take_turn(char value) {
    robust_lock(&shared->mutex);
    memset(shared->guarded, value, sizeof shared->guarded);
    pthread_mutex_unlock(&shared->mutex);
}

static void *take_turns(void *turn) {
    while (!atomic_load(&over)) {
        take_turn(1);
        atomic_fetch_add((atomic_ulong *)turn, 1);
    }
    return NULL;
}

static void wait_ms(long ms) {
    nanosleep(&(struct timespec){0, ms * 1000000}, NULL);
}

static bool goes_on(atomic_ulong *turn) {
    unsigned long before = atomic_load(turn);
    for (int ms = 0; ms < PATIENCE_MS && atomic_load(turn) == before; ms++) wait_ms(1);
    return atomic_load(turn) != before;
}

static void test_whoever_dies_leaves_nobody_waiting(void **state) {
    (void)state;
    pthread_t threads[THREADS];
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(shared != MAP_FAILED);
    thread_mutex(&shared->mutex, true);
    for (int i = 0; i < THREADS; i++) assert_int_equal(pthread_create(&threads[i], NULL, take_turns, &turns[i]), 0);
    for (int kill_number = 0; kill_number < KILLS; kill_number++) {
        pid_t child = fork();
        while (!child) take_turn(2);
        wait_ms(1);
        kill(child, SIGKILL);
        assert_int_equal(waitpid(child, NULL, 0), child);
        for (int i = 0; i < THREADS; i++) assert_true(goes_on(&turns[i]));
    }
    atomic_store(&over, true);
    for (int i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
    munmap(shared, sizeof *shared);
}

int main(void) {
    const struct CMUnitTest tests[] = {slow(cmocka_unit_test(test_whoever_dies_leaves_nobody_waiting))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
