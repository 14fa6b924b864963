/* Threads that help the calling thread with numbered tasks, round after round. A round ends when its tasks are done, so it never waits
 * for a thread that has taken none. The threads start with the first round that has work for them. Where the system gives no thread, the
 * caller does all tasks. */
#pragma once

#include "base/thread.h"

#define TEAM_MAX 256

struct team {
    void (*task)(void *context, size_t number);
    void *context;
    uint32_t jobs, started; /* threads with the caller; without it */

    pthread_mutex_t lock; /* guards what follows */
    pthread_cond_t begun, ended;
    size_t tasks, next, done;
    bool stop;
    pthread_t threads[TEAM_MAX];
};

/* jobs 0: one for each core. */
void team_init(struct team *t, uint32_t jobs, void (*task)(void *context, size_t number), void *context);
/* Returns when the tasks 0 to tasks - 1 are done. */
void team_run(struct team *t, size_t tasks);
void team_free(struct team *t);
