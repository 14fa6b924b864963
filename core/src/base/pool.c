/* See pool.h. */
#include "base/pool.h"

#include <time.h>
#include <unistd.h>

uint32_t thread_pool_jobs(long processors) {
    return processors < 1 ? 1 : processors > THREAD_POOL_MAX ? THREAD_POOL_MAX : (uint32_t)processors;
}

void thread_pool_init(struct thread_pool *p, uint32_t jobs, void (*task)(void *context, uint64_t number),
                      void *context) {
    *p = (struct thread_pool){.task = task, .context = context};
    p->jobs = thread_pool_jobs(jobs ? (long)jobs : sysconf(_SC_NPROCESSORS_ONLN));
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->begun, NULL);
    thread_condition(&p->ended);
}

/* Called with the lock held. */
static void take_tasks(struct thread_pool *p) {
    while (!p->stop && p->next < p->tasks) {
        uint64_t number = p->next++;
        pthread_mutex_unlock(&p->lock);
        p->task(p->context, number);
        pthread_mutex_lock(&p->lock);
        if (++p->done == p->tasks) pthread_cond_signal(&p->ended);
    }
}

static void *work(void *pool) {
    struct thread_pool *p = pool;
    pthread_mutex_lock(&p->lock);
    for (take_tasks(p); !p->stop; take_tasks(p)) pthread_cond_wait(&p->begun, &p->lock);
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

/* Starts threads for that many tasks. callers: 1 if the caller works too, else 0. Lowers `jobs` if the system refuses
 * a thread. */
static void start_threads(struct thread_pool *p, uint64_t tasks, uint32_t callers) {
    while (p->started + callers < p->jobs && p->started + callers < tasks) {
        struct error e;
        bool running = false;
        if (thread_start(&p->threads[p->started], &running, work, p, "qrt-pool", &e)) p->jobs = p->started + callers;
        p->started += running;
    }
}

void thread_pool_round(struct thread_pool *p, uint64_t tasks) {
    start_threads(p, tasks, 1);
    pthread_mutex_lock(&p->lock);
    p->tasks = tasks;
    p->next = p->done = 0;
    pthread_cond_broadcast(&p->begun);
    take_tasks(p);
    while (p->done < p->tasks) pthread_cond_wait(&p->ended, &p->lock);
    pthread_mutex_unlock(&p->lock);
}

qrt_status thread_pool_poll(struct thread_pool *p, int64_t wait_ns, uint64_t *done) {
    struct timespec until;
    bool first = !p->started && !p->done && !p->stop;
    if (first) start_threads(p, p->tasks, 0);
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += (until.tv_nsec + wait_ns) / 1000000000;
    until.tv_nsec = (until.tv_nsec + wait_ns) % 1000000000;
    pthread_mutex_lock(&p->lock);
    if (first && !p->started) take_tasks(p);
    while (p->done < p->tasks && pthread_cond_timedwait(&p->ended, &p->lock, &until) == 0) continue;
    *done = p->done;
    pthread_mutex_unlock(&p->lock);
    return *done < p->tasks ? QRT_MORE : QRT_OK;
}

void thread_pool_stop(struct thread_pool *p) {
    pthread_mutex_lock(&p->lock);
    p->stop = true;
    pthread_cond_broadcast(&p->begun);
    pthread_mutex_unlock(&p->lock);
    for (; p->started; p->started--) pthread_join(p->threads[p->started - 1], NULL);
}

void thread_pool_free(struct thread_pool *p) {
    thread_pool_stop(p);
    pthread_mutex_destroy(&p->lock);
    pthread_cond_destroy(&p->begun);
    pthread_cond_destroy(&p->ended);
}
