/* Threads that carry out numbered tasks, in their order, while whoever started them looks in now and then. */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

#define CREW_MAX 256

struct crew {
    void (*task)(void *context, uint64_t number);
    void *context;
    uint64_t tasks;
    uint32_t jobs; /* threads */

    pthread_mutex_t lock; /* guards what follows, and what the tasks write together */
    pthread_cond_t progress;
    uint64_t next, done;
    bool running, stop;
    pthread_t workers[CREW_MAX];
};

/* The default number of threads for that many processors. */
uint32_t crew_jobs(long processors);
/* Without tasks, and with a thread a core: whoever wants it otherwise says so in c. */
void crew_init(struct crew *c, void (*task)(void *context, uint64_t number), void *context);
/* Starts the threads when called first; waits at most wait_ns. QRT_MORE until all tasks are done. */
qrt_status crew_run(struct crew *c, int64_t wait_ns, uint64_t *done);
/* Lets them end what they are at, and begin nothing more. */
void crew_stop(struct crew *c);
void crew_join(struct crew *c);
void crew_free(struct crew *c); /* stops it first */
