#include "campaign/crew.h"

#include <time.h>
#include <unistd.h>

uint32_t crew_jobs(long processors) {
    return processors < 1 ? 1 : processors > CREW_MAX ? CREW_MAX : (uint32_t)processors;
}

void crew_init(struct crew *c, void (*task)(void *context, uint64_t number), void *context) {
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    *c = (struct crew){.task = task, .context = context};
    c->jobs = crew_jobs(cores);
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->progress, NULL);
}

static void *work(void *context) {
    struct crew *c = context;
    pthread_mutex_lock(&c->lock);
    while (!c->stop && c->next < c->tasks) {
        uint64_t number = c->next++;
        pthread_mutex_unlock(&c->lock);
        c->task(c->context, number);
        pthread_mutex_lock(&c->lock);
        c->done++;
        pthread_cond_signal(&c->progress);
    }
    pthread_mutex_unlock(&c->lock);
    return NULL;
}

static void start(struct crew *c) {
    c->running = true;
    for (uint32_t i = 0; i < c->jobs; i++)
        if (pthread_create(&c->workers[i], NULL, work, c)) c->jobs = i;
    if (c->jobs == 0) work(c); /* no thread to be had: this one does it */
}

qrt_status crew_run(struct crew *c, int64_t wait_ns, uint64_t *done) {
    if (!c->running && c->done == 0) start(c);
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += (until.tv_nsec + wait_ns) / 1000000000;
    until.tv_nsec = (until.tv_nsec + wait_ns) % 1000000000;
    pthread_mutex_lock(&c->lock);
    while (c->done < c->tasks && pthread_cond_timedwait(&c->progress, &c->lock, &until) == 0) continue;
    *done = c->done;
    pthread_mutex_unlock(&c->lock);
    return *done < c->tasks ? QRT_MORE : QRT_OK;
}

void crew_join(struct crew *c) {
    if (!c->running) return;
    for (uint32_t i = 0; i < c->jobs; i++) pthread_join(c->workers[i], NULL);
    c->running = false;
}

void crew_stop(struct crew *c) {
    pthread_mutex_lock(&c->lock);
    c->stop = true;
    pthread_mutex_unlock(&c->lock);
    crew_join(c);
}

void crew_free(struct crew *c) {
    crew_stop(c);
    pthread_mutex_destroy(&c->lock);
    pthread_cond_destroy(&c->progress);
}
