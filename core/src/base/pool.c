/* See pool.h. */
#include "base/pool.h"

static _Thread_local bool is_worker;

uint32_t thread_pool_jobs(int64_t processors) {
    return processors < 1 ? 1 : processors > THREAD_POOL_MAX ? THREAD_POOL_MAX : (uint32_t)processors;
}

void thread_pool_init(struct thread_pool *p, uint32_t jobs, void (*task)(void *context, uint64_t number),
                      void *context) {
    *p = (struct thread_pool){.task = task, .context = context};
    p->jobs = is_worker ? 1 : thread_pool_jobs(jobs ? (int64_t)jobs : os_processors());
    os_mutex_init(&p->lock);
    os_condition_init(&p->begun);
    os_condition_init(&p->ended);
}

/* Called with the lock held. False: no task may start. */
static bool take_task(struct thread_pool *p) {
    if (p->stop || p->next >= p->tasks) return false;
    uint64_t number = p->next++;
    os_unlock(&p->lock);
    p->task(p->context, number);
    os_lock(&p->lock);
    if (++p->done == p->tasks) os_wake_one(&p->ended);
    return true;
}

static void take_tasks(struct thread_pool *p) {
    while (take_task(p)) continue;
}

static void *work(void *pool) {
    struct thread_pool *p = pool;
    is_worker = true;
    os_lock(&p->lock);
    for (take_tasks(p); !p->stop; take_tasks(p)) os_wait(&p->begun, &p->lock);
    os_unlock(&p->lock);
    return NULL;
}

/* Starts threads for that many tasks. callers: 1 if the caller works too, else 0. Lowers `jobs` if the system refuses
 * a thread. */
static void start_threads(struct thread_pool *p, uint64_t tasks, uint32_t callers) {
    while (p->started + callers < p->jobs && p->started + callers < tasks)
        if (os_thread_start(&p->threads[p->started], work, p, "qrt-pool"))
            p->started++;
        else
            p->jobs = p->started + callers;
}

void thread_pool_round(struct thread_pool *p, uint64_t tasks) {
    start_threads(p, tasks, 1);
    os_lock(&p->lock);
    p->tasks = tasks;
    p->next = p->done = 0;
    os_wake_all(&p->begun);
    take_tasks(p);
    while (p->done < p->tasks) os_wait(&p->ended, &p->lock);
    os_unlock(&p->lock);
}

qrt_status thread_pool_poll(struct thread_pool *p, int64_t wait_ns, uint64_t *done) {
    bool first = !p->started && !p->done && !p->stop;
    if (first) start_threads(p, p->tasks, 0);
    int64_t until = os_clock_ns(OS_CLOCK_STEADY) + wait_ns;
    os_lock(&p->lock);
    bool alone = !p->started && p->next == p->done; /* else the owner has counted tasks that ran elsewhere */
    while (alone && take_task(p) && os_clock_ns(OS_CLOCK_STEADY) < until) continue;
    while (p->done < p->tasks && os_wait_until(&p->ended, &p->lock, until)) continue;
    *done = p->done;
    os_unlock(&p->lock);
    return *done < p->tasks ? QRT_MORE : QRT_OK;
}

void thread_pool_stop(struct thread_pool *p) {
    os_lock(&p->lock);
    p->stop = true;
    os_wake_all(&p->begun);
    os_unlock(&p->lock);
    for (; p->started; p->started--) os_thread_join(p->threads[p->started - 1]);
}

void thread_pool_free(struct thread_pool *p) {
    thread_pool_stop(p);
    os_mutex_free(&p->lock);
    os_condition_free(&p->begun);
    os_condition_free(&p->ended);
}
