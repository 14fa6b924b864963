/* Linux: what posix.c leaves of system.h. */
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/os/linux.h"
#include "base/os/live/system.h"
#include "base/tsan.h"

#define LOOK_AGAIN_NS 10000000 /* the retry interval for a mutex whose wake-up may be lost */

const unsigned os_wakeup_descriptors = 1;

bool os_wakeup_open(struct os_wakeup *w) {
    w->reader = w->writer = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return w->reader >= 0;
}

enum os_polled os_poll(os_socket first, os_socket other, int64_t ns) {
    struct pollfd items[] = {{first, POLLIN, 0}, {other, POLLIN, 0}};
    struct timespec wait = {ns / QRT_SECOND, ns % QRT_SECOND};
    int ready = ppoll(items, other == OS_NO_SOCKET ? 1 : 2, ns < 0 ? NULL : &wait, NULL);
    if (items[0].revents) return OS_POLL_FIRST;
    return ready ? OS_POLL_OTHER : OS_POLL_TIMEOUT;
}

int64_t stopwatch_sleepless_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * QRT_SECOND + now.tv_nsec;
}

bool os_random(void *data, size_t size) {
    return getrandom(data, size, 0) == (ssize_t)size;
}

int os_current_cpu(void) {
    return sched_getcpu();
}

void thread_mutex(os_mutex *m, bool shared) {
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    if (shared) {
        pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
        pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
    }
    pthread_mutex_init(m, &attributes);
    pthread_mutexattr_destroy(&attributes);
}

/* A process may die after unlocking but before waking a waiter, or just after being woken itself. If another process
 * takes the mutex before the kernel cleans up, the remaining waiters are never woken. So waiters retry periodically. */
static int robust_wait(os_mutex *m) {
    struct timespec until;
    int status;
    do {
        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_nsec += LOOK_AGAIN_NS;
        until.tv_sec += until.tv_nsec / 1000000000;
        until.tv_nsec %= 1000000000;
        status = pthread_mutex_timedlock(m, &until);
    } while (status == ETIMEDOUT);
    if (status == EOWNERDEAD) TSAN_LOCKED(m); /* ThreadSanitizer takes that for a failure, but only in a timed wait */
    return status;
}

void robust_lock(os_mutex *m) {
    int status = pthread_mutex_trylock(m);
    if (status == EBUSY) status = robust_wait(m);
    if (status == EOWNERDEAD) pthread_mutex_consistent(m);
}

uint64_t os_descriptor_limit(void) {
    struct rlimit limit;
    return getrlimit(RLIMIT_NOFILE, &limit) ? UINT64_MAX : limit.rlim_cur;
}

int64_t os_cpu_wanted_ns(void) {
    static const char path[] = "/proc/thread-self/schedstat";
    int64_t ran = number_in(path, "", 0), waited = number_in(path, "", 1);
    return ran > 0 && waited >= 0 ? ran + waited : os_clock_ns(OS_CLOCK_WORK);
}

bool os_memory_use(uint64_t *held, uint64_t *left) {
    int64_t resident = number_in("/proc/self/statm", "", 1) * sysconf(_SC_PAGESIZE), more = memory_left("");
    *held = (uint64_t)resident;
    *left = (uint64_t)more;
    return resident > 0 && more >= 0;
}

uint64_t os_memory_of(int32_t pid) {
    char path[32];
    (void)snprintf(path, sizeof path, "/proc/%d/statm", pid);
    int64_t pages = pid ? number_in(path, "", 1) : 0;
    return pages > 0 ? (uint64_t)(pages * sysconf(_SC_PAGESIZE)) : 0;
}
