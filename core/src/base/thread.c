#include "base/thread.h"

#include <string.h>
#include <time.h>

#define LOOK_AGAIN_NS 10000000 /* the retry interval for a mutex whose wake-up may be lost */

void signals_hold(sigset_t *before) {
    /* Blocked fault signals would kill without a report. */
    static const int own[] = {SIGBUS, SIGSEGV, SIGFPE, SIGILL, SIGABRT};
    sigset_t all;
    sigfillset(&all);
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) sigdelset(&all, own[i]);
    pthread_sigmask(SIG_SETMASK, &all, before);
}

void signals_release(const sigset_t *before) {
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

qrt_status thread_start(pthread_t *thread, bool *running, void *(*body)(void *), void *self, const char *name,
                        struct error *e) {
    sigset_t before;
    signals_hold(&before);
    int number = pthread_create(thread, NULL, body, self);
    signals_release(&before);
    if (number) return error_set(e, QRT_EIO, "the system gives no thread for %s: %s", name, strerror(number));
    *running = true;
    pthread_setname_np(*thread, name);
    return QRT_OK;
}

void thread_condition(pthread_cond_t *c) {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(c, &attributes);
    pthread_condattr_destroy(&attributes);
}

void thread_mutex(pthread_mutex_t *m, bool shared) {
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
int robust_wait(pthread_mutex_t *m) {
    struct timespec until;
    int status;
    do {
        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_nsec += LOOK_AGAIN_NS;
        until.tv_sec += until.tv_nsec / 1000000000;
        until.tv_nsec %= 1000000000;
        status = pthread_mutex_timedlock(m, &until);
    } while (status == ETIMEDOUT);
    return status;
}
