/* unique-ids. Before each answer it lets 250 ms pass, in the way that its argument names. An id has the time that it
 * took, and all that must follow the seed: random bytes, clocks, addresses. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define MS 1000000
#define SPAN_MS 250
#define WAY(name) if (!strcmp(way, name))

static const struct timespec span = {0, SPAN_MS *MS};
static atomic_int done;
static sem_t posted;
static int ends[2];

static long long now(clockid_t clock) {
    struct timespec t;
    clock_gettime(clock, &t);
    return t.tv_sec * 1000000000LL + t.tv_nsec;
}

static struct timespec later(void) {
    long long t = now(CLOCK_REALTIME) + SPAN_MS * MS;
    return (struct timespec){t / 1000000000, t % 1000000000};
}

static void on_signal(int number) {
    done = number;
}

static void on_timer(union sigval value) {
    sem_post(value.sival_ptr);
}

/* Sleeps, and then wakes the first thread in every way but a signal. */
static void *sleeper(void *signalled) {
    nanosleep(&span, NULL);
    if (signalled) pthread_kill(*(pthread_t *)signalled, SIGALRM);
    done = 1;
    sem_post(&posted);
    return write(ends[1], "", 1) < 0 ? signalled : NULL;
}

static void wait_alone(const char *way) {
    struct timespec until = later();
    struct epoll_event event;
    int queue = epoll_create1(0);
    WAY("sleep") nanosleep(&span, NULL);
    WAY("until") clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &until, NULL);
    WAY("select") select(0, NULL, NULL, NULL, &(struct timeval){0, SPAN_MS * 1000});
    WAY("poll") poll(&(struct pollfd){ends[0], POLLIN, 0}, 1, SPAN_MS);
    WAY("epoll") epoll_wait(queue, &event, 1, SPAN_MS);
    WAY("futex") sem_timedwait(&posted, &until);
    WAY("clock") for (long long end = now(CLOCK_MONOTONIC) + SPAN_MS * MS; now(CLOCK_MONOTONIC) < end;) continue;
    WAY("child") {
        pid_t child = fork();
        if (!child) execlp("sleep", "sleep", "0.25", NULL);
        waitpid(child, NULL, 0);
    }
    close(queue);
}

static void wait_for_timer(const char *way) {
    struct itimerspec once = {.it_value = span}, fifths = {{0, SPAN_MS / 5 * MS}, {0, SPAN_MS / 5 * MS}};
    struct itimerval alarm = {.it_value = {0, SPAN_MS * 1000}};
    int file = timerfd_create(CLOCK_MONOTONIC, 0);
    timer_t timer;
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    sigprocmask(SIG_BLOCK, &set, NULL);
    WAY("timerfd") {
        timerfd_settime(file, 0, &fifths, NULL);
        for (uint64_t ticks, all = 0; all < 5 && read(file, &ticks, sizeof ticks) > 0;) all += ticks;
    }
    WAY("itimer") setitimer(ITIMER_REAL, &alarm, NULL), pause();
    WAY("interrupted") setitimer(ITIMER_REAL, &alarm, NULL), sleep(100);
    WAY("sigwait") {
        timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1}, &timer);
        timer_settime(timer, 0, &once, NULL);
        sigwait(&set, &(int){0});
    }
    WAY("timer-thread") {
        struct sigevent event = {.sigev_notify = SIGEV_THREAD, .sigev_value.sival_ptr = &posted};
        event.sigev_notify_function = on_timer;
        timer_create(CLOCK_REALTIME, &event, &timer);
        timer_settime(timer, TIMER_ABSTIME, &(struct itimerspec){.it_value = later()}, NULL);
        sem_wait(&posted);
    }
    close(file);
}

static void wait_for_thread(const char *way) {
    pthread_t other, self = pthread_self();
    char byte;
    if (strncmp(way, "thread-", 7)) return;
    way += 7;
    pthread_create(&other, NULL, sleeper, strcmp(way, "signal") ? NULL : &self);
    WAY("post") sem_wait(&posted);
    WAY("socket") recv(ends[0], &byte, 1, 0);
    WAY("signal") poll(NULL, 0, -1);
    WAY("yield") while (!done) sched_yield();
    WAY("polls") while (recv(ends[0], &byte, 1, MSG_DONTWAIT) < 0) continue;
    WAY("spin") while (!done) continue;
    pthread_join(other, NULL);
}

static long long wait_and_measure(const char *way) {
    long long began = now(CLOCK_MONOTONIC);
    done = 0;
    sem_init(&posted, 0, 0);
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    wait_alone(way);
    wait_for_timer(way);
    wait_for_thread(way);
    WAY("blocked") if (!pipe(ends)) for (;;) vmsplice(ends[1], &(struct iovec){&began, 1}, 1, 0);
    close(ends[0]);
    close(ends[1]);
    return (now(CLOCK_MONOTONIC) - began) / MS;
}

static unsigned chance(void) {
    unsigned called = 0, read_ = 0, given;
    int device = open("/dev/urandom", O_RDONLY);
    memcpy(&given, (const void *)getauxval(AT_RANDOM), sizeof given);
    if (getrandom(&called, sizeof called, 0) < 0 || read(device, &read_, sizeof read_) < 0) exit(1);
    close(device);
#ifdef __x86_64__
    given += (unsigned)__builtin_ia32_rdtsc();
#endif
    return called ^ read_ ^ given;
}

static const char *field(const char *line, const char *name) {
    return strstr(line, name) + strlen(name);
}

int main(int count, char **arguments) {
    char line[1000];
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_signal}, NULL);
    while (count == 2 && fgets(line, sizeof line, stdin)) {
        printf("{\"src\":\"n%d\",\"dest\":\"c%d\",\"body\":{\"in_reply_to\":%d,", atoi(field(line, "\"dest\":\"n")),
               atoi(field(line, "\"src\":\"c")), atoi(field(line, "\"msg_id\":")));
        if (strstr(line, "\"init\""))
            printf("\"type\":\"init_ok\"}}\n");
        else
            printf("\"type\":\"generate_ok\",\"id\":[%lld,%u,%lld,%d,\"%p\"]}}\n", wait_and_measure(arguments[1]),
                   chance(), now(CLOCK_REALTIME), getpid(), (void *)line);
        fflush(stdout);
    }
}
