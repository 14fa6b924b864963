/* See team.h. */
#include "explore/team.h"

#include <unistd.h>

void team_init(struct team *t, uint32_t jobs, void (*task)(void *context, size_t number), void *context) {
    long wanted = jobs ? (long)jobs : sysconf(_SC_NPROCESSORS_ONLN);
    *t = (struct team){.task = task, .context = context};
    t->jobs = wanted < 1 ? 1 : wanted > TEAM_MAX ? TEAM_MAX : (uint32_t)wanted;
    pthread_mutex_init(&t->lock, NULL);
    pthread_cond_init(&t->begun, NULL);
    pthread_cond_init(&t->ended, NULL);
}

/* Called with the lock held. */
static void take_tasks(struct team *t) {
    while (t->next < t->tasks) {
        size_t number = t->next++;
        pthread_mutex_unlock(&t->lock);
        t->task(t->context, number);
        pthread_mutex_lock(&t->lock);
        if (++t->done == t->tasks) pthread_cond_signal(&t->ended);
    }
}

static void *help(void *self) {
    struct team *t = self;
    pthread_mutex_lock(&t->lock);
    for (take_tasks(t); !t->stop; take_tasks(t)) pthread_cond_wait(&t->begun, &t->lock);
    pthread_mutex_unlock(&t->lock);
    return NULL;
}

void team_run(struct team *t, size_t tasks) {
    while (t->started + 1 < t->jobs && t->started + 1 < tasks) {
        struct error e;
        bool running = false;
        if (thread_start(&t->threads[t->started], &running, help, t, "qrt-explore", &e)) t->jobs = t->started + 1;
        t->started += running;
    }
    pthread_mutex_lock(&t->lock);
    t->tasks = tasks;
    t->next = t->done = 0;
    pthread_cond_broadcast(&t->begun);
    take_tasks(t);
    while (t->done < t->tasks) pthread_cond_wait(&t->ended, &t->lock);
    pthread_mutex_unlock(&t->lock);
}

void team_free(struct team *t) {
    pthread_mutex_lock(&t->lock);
    t->stop = true;
    pthread_cond_broadcast(&t->begun);
    pthread_mutex_unlock(&t->lock);
    for (uint32_t i = 0; i < t->started; i++) pthread_join(t->threads[i], NULL);
    pthread_mutex_destroy(&t->lock);
    pthread_cond_destroy(&t->begun);
    pthread_cond_destroy(&t->ended);
}
