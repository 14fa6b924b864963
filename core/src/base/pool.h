/* A pool of threads that run numbered tasks. Tasks start in the order of their numbers. A pool is used in one of two
 * ways:
 *
 *   thread_pool_round   The caller works too, and returns when the round's tasks are done. It never waits for a thread
 *                       that has taken no task. Task 0 is always the caller's. A search runs many short rounds.
 *   thread_pool_poll    The threads work in the background, and the caller stays free for Ctrl-C and progress bars.
 *
 * Threads start when there is work for them. If the system gives no thread, the caller runs all tasks. */
#pragma once

#include "base/os/os.h"
#include "base/status.h"

#define THREAD_POOL_MAX 256

struct thread_pool {
    void (*task)(void *context, uint64_t number);
    void *context;
    uint32_t jobs;    /* tasks that run at a time; may be changed before the first task */
    uint32_t started; /* threads that are not joined yet */

    os_mutex lock; /* guards the fields below. Tasks may take it for their shared results */
    os_condition begun, ended;
    uint64_t tasks, next, done;
    bool stop; /* no further task starts */
    os_thread threads[THREAD_POOL_MAX];
};

/* The default of `jobs` for that many processors. */
uint32_t thread_pool_jobs(int64_t processors);
/* The pool has no tasks yet. jobs 0: one for each processor. On a thread of another pool it has one job, because that
 * pool already keeps the processors busy. */
void thread_pool_init(struct thread_pool *p, uint32_t jobs, void (*task)(void *context, uint64_t number),
                      void *context);
/* Runs the tasks 0 to tasks - 1, and returns when they are done. */
void thread_pool_round(struct thread_pool *p, uint64_t tasks);
/* The first call starts the p->tasks tasks. Each call waits at most wait_ns. QRT_MORE until all tasks are done.
 * Without a thread, a call runs tasks until wait_ns has passed, and at least one. */
qrt_status thread_pool_poll(struct thread_pool *p, int64_t wait_ns, uint64_t *done);
/* Waits for the tasks that have started, and joins the threads. No task starts afterwards. */
void thread_pool_stop(struct thread_pool *p);
/* Stops the pool first. */
void thread_pool_free(struct thread_pool *p);
