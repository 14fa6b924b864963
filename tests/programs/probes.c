/* Asks Linux what its manual pages promise. The probes run one after the other, each in a process of its own, and print
 * their names to standard error with "ok" or "differs". The kernel is the oracle: virtual time must print the same. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/times.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SOON 20000 /* microseconds. No probe needs anything to happen within less than LONG seconds */
#define LONG 30
#define LARGE 1000000

#define PROBE(name)                                              \
    static bool name(void);                                      \
    static __attribute__((constructor)) void list_##name(void) { \
        probes[probe_count++] = (struct probe){#name, name};     \
    }                                                            \
    static bool name(void)

static struct probe {
    const char *name;
    bool (*holds)(void);
} probes[500];
static int probe_count;

static const struct timespec briefly = {0, SOON * 1000};
static siginfo_t noted;
static int ends[2], word, other;
static char bytes[LARGE], got[LARGE];
static sigset_t alarms;
static pthread_mutex_t mutex;
static sem_t semaphore;
static atomic_bool done;

static void ignore(int number) {
    (void)number;
}
static void handle(int number, int flags) {
    sigaction(number, &(struct sigaction){.sa_handler = ignore, .sa_flags = flags}, NULL);
}
static void alarm_often(void) {
    setitimer(ITIMER_REAL, &(struct itimerval){{0, SOON / 4}, {0, SOON / 4}}, NULL);
}
static bool is_ready(int fd, int ms) {
    return poll(&(struct pollfd){fd, POLLIN, 0}, 1, ms) == 1;
}
static long futex(int *at, int command, long value, long time, int *second, int third) {
    return syscall(SYS_futex, at, command | FUTEX_PRIVATE_FLAG, value, time, second, third);
}
static double seconds(clockid_t clock) {
    struct timespec t;
    return clock_gettime(clock, &t) ? -1 : (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}
static struct timespec soon(clockid_t clock) {
    double time = seconds(clock) + SOON / 1e6;
    return (struct timespec){(time_t)time, (long)((time - (double)(time_t)time) * 1e9)};
}
static bool has_come(clockid_t clock, struct timespec time) {
    return seconds(clock) >= (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}
static bool fails(long result, int error) {
    return result == -1 && errno == error;
}
static bool child_succeeds(void) {
    int status;
    return wait(&status) > 0 && !status;
}
static void take_note(int number, siginfo_t *info, void *context) {
    (void)number, (void)context, noted = *info;
}
static void note(int number) {
    sigaction(number, &(struct sigaction){.sa_sigaction = take_note, .sa_flags = SA_SIGINFO | SA_RESTART}, NULL);
}

/* ---- what a second thread does. It takes no alarms ---- */

static void *run(void *body) {
    return ((void (*)(void))body)(), NULL;
}
static pthread_t beside(void (*body)(void)) {
    pthread_t thread;
    sigset_t before;
    pthread_sigmask(SIG_BLOCK, &alarms, &before);
    pthread_create(&thread, NULL, run, (void *)body);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return thread;
}
static void write_late(void) {
    usleep(SOON), (void)!write(ends[1], "x", 1);
}
static void post_late(void) {
    usleep(SOON), sem_post(&semaphore);
}
static void close_late(void) {
    (void)!read(ends[0], got, 1), close(ends[0]);
}
static void drain(void) {
    for (ssize_t at = 0, size = 1; at < LARGE && size > 0; at += size)
        size = read(ends[0], got + at, (size_t)(LARGE - at));
}
static void hold(void) {
    pthread_mutex_lock(&mutex), sem_post(&semaphore);
    do usleep(SOON);
    while (!done);
    pthread_mutex_unlock(&mutex);
}
static void await_word(void) {
    done = !futex(&word, FUTEX_WAIT_BITSET, 0, 0, NULL, 2);
}

/* clang-format off */
#include "probes/signals.h"
#include "probes/futexes.h"
#include "probes/descriptors.h"
#include "probes/clocks.h"
#include "probes/locks.h"
#include "probes/processes.h"
#include "probes/mappings.h"
/* clang-format on */

static void try(const char *name, bool (*probe)(void)) {
    int status = 1;
    if (!fork()) _exit(pipe(ends) || !probe());
    wait(&status);
    fprintf(stderr, "%s %s\n", name, status ? "differs" : "ok");
}

int main(void) {
    sigemptyset(&alarms), sigaddset(&alarms, SIGALRM), sem_init(&semaphore, 0, 0);
    for (int i = 0; i < LARGE; i++) bytes[i] = (char)(i % 251);
    for (int i = 0; i < probe_count; i++) try(probes[i].name, probes[i].holds);
    while (getchar() != EOF) continue;
}
