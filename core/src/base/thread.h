/* Threads and their synchronisation. */
#pragma once

#include <errno.h>
#include <pthread.h>
#include <signal.h>

#include "base/status.h"

/* Blocks all signals on this thread, except those of its own faults, until signals_release. Threads that it starts
 * inherit the mask. So a profiler's or a timer's signal cannot interrupt a call in any library. Pending signals are
 * delivered on release. */
void signals_hold(sigset_t *before);
void signals_release(const sigset_t *before);

/* Starts a thread with signals blocked permanently. Signals must go to the program's own threads, as Ctrl-C must reach
 * Python's. */
qrt_status thread_start(pthread_t *thread, bool *running, void *(*body)(void *), void *self, const char *name,
                        struct error *e);
/* Initialises a condition variable whose timed waits use CLOCK_MONOTONIC. */
void thread_condition(pthread_cond_t *c);
/* shared: the mutex is shared with other processes, which may die while holding it. */
void thread_mutex(pthread_mutex_t *m, bool shared);
int robust_wait(pthread_mutex_t *m); /* waits while another holder has it */
/* Locks a mutex whose holder may have died. The data that it guards must be consistent at every instant. */
static inline void robust_lock(pthread_mutex_t *m) {
    int status = pthread_mutex_trylock(m);
    if (status == EBUSY) status = robust_wait(m);
    if (status == EOWNERDEAD) pthread_mutex_consistent(m);
}
