#ifdef __linux__
#include "guest/process/keeper.h"

#include <sched.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000
#define FIRST_WATCH_NS 10000000 /* longer than the kernel's tick, so that to wait for it sets no hardware timer */
#define IDLE_NS 50000000

static void await(sem_t *s) {
    while (sem_wait(s)) continue;
}

/* False: the time is over. */
static bool await_within(sem_t *s, int64_t ns) {
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    ns += until.tv_nsec;
    until.tv_sec += ns / SECOND;
    until.tv_nsec = ns % SECOND;
    while (sem_timedwait(s, &until))
        if (errno != EINTR) return false;
    return true;
}

void processor_bind(pid_t thread, int processor) {
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET((size_t)processor, &one);
    sched_setaffinity(thread, sizeof one, &one);
}

static void await_job(struct keeper *k) {
    if (k->idle && await_within(&k->asked, IDLE_NS)) return;
    if (k->idle) k->idle(k->context);
    await(&k->asked);
}

static void *keep(void *keeper) {
    struct keeper *k = keeper;
    /* Each stop of a traced child sends SIGCHLD. If this thread blocked it, it would wake another thread. */
    sigset_t stops;
    sigemptyset(&stops);
    sigaddset(&stops, SIGCHLD);
    pthread_sigmask(SIG_UNBLOCK, &stops, NULL);
    for (await_job(k); k->job.work; await_job(k)) {
        if (k->job.move && k->wanted != k->processor) {
            k->processor = k->wanted;
            processor_bind(0, k->processor);
            k->job.move(k->context, k->processor);
        }
        k->job.work(k->context);
        sem_post(&k->done);
    }
    return NULL;
}

qrt_status keeper_start(struct keeper *k, void *context, void (*idle)(void *context), struct error *e) {
    *k = (struct keeper){.owner = getpid(), .context = context, .idle = idle, .processor = -1, .wanted = -1};
    sem_init(&k->asked, 0, 0);
    sem_init(&k->done, 0, 0);
    struct error why;
    if (!thread_start(&k->thread, &k->running, keep, k, "qrt-program", &why)) return QRT_OK;
    return error_set(e, QRT_EIO, "cannot be started: %.400s", why.text);
}

void keeper_do(struct keeper *k, struct keeper_job job) {
    cpu_set_t allowed;
    int here = job.move && !sched_getaffinity(0, sizeof allowed, &allowed) ? sched_getcpu() : -1;
    bool binds = here >= 0 && CPU_COUNT(&allowed) > 1;
    if (binds) processor_bind(0, here);
    if (here >= 0) k->wanted = here;
    k->job = job;
    sem_post(&k->asked);
    if (!job.watch) await(&k->done);
    for (int64_t ns = FIRST_WATCH_NS; job.watch && !await_within(&k->done, ns);) ns = job.watch(k->context);
    if (binds) sched_setaffinity(0, sizeof allowed, &allowed);
}

bool keeper_is_inherited(const struct keeper *k) {
    return k->owner != getpid();
}

void keeper_end(struct keeper *k) {
    k->job = (struct keeper_job){0};
    sem_post(&k->asked);
    if (k->running) pthread_join(k->thread, NULL);
    sem_destroy(&k->asked);
    sem_destroy(&k->done);
}
#endif
