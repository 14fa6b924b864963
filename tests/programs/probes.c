/* Asks Linux what its manual pages promise. The probes run one after the other, each in a process of its own, and print
 * their names to standard error with "ok" or "differs". The kernel is the oracle: virtual time must print the same. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/select.h>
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

/* ---- signals ---- */

static int alarm_file(void) {
    sigprocmask(SIG_BLOCK, &alarms, NULL), ualarm(SOON, 0);
    return signalfd(-1, &alarms, 0);
}
static bool signalfd_is_polled(void) {
    return is_ready(alarm_file(), LONG * 1000);
}
static bool signalfd_is_read_once(void) {
    struct signalfd_siginfo info;
    int fd = alarm_file();
    return read(fd, &info, sizeof info) > 0 && info.ssi_signo == SIGALRM && !is_ready(fd, 5);
}
static bool signalfd_is_in_an_epoll(void) {
    struct epoll_event event = {EPOLLIN, {0}};
    int all = epoll_create1(0);
    return !epoll_ctl(all, EPOLL_CTL_ADD, alarm_file(), &event) && epoll_wait(all, &event, 1, LONG * 1000) == 1;
}
static bool rdtsc_keeps_the_handler_and_the_mask(void) {
    sigset_t all, after;
    handle(SIGSEGV, 0), sigfillset(&all), sigprocmask(SIG_SETMASK, &all, NULL);
    __builtin_ia32_rdtsc();
    sigprocmask(SIG_SETMASK, &alarms, &after);
    return sigismember(&after, SIGSEGV) && signal(SIGSEGV, SIG_DFL) == ignore;
}
static bool futex_wait_restarts(void) {
    return handle(SIGALRM, SA_RESTART), beside(post_late), alarm_often(), !sem_wait(&semaphore);
}
static bool futex_wait_is_interrupted(void) {
    return handle(SIGALRM, 0), alarm_often(), sem_wait(&semaphore) && errno == EINTR;
}

/* ---- futexes. The word never changes ---- */

static bool wakes(int command, int *second, int third) {
    pthread_t waiter = beside(await_word);
    long woken = 0;
    for (int i = 0; i < LONG * 100 && !woken; i++) usleep(SOON / 2), woken = futex(&word, command, 1, 0, second, third);
    return woken == 1 && !pthread_join(waiter, NULL) && done;
}
static bool wake_ends_a_wait(void) {
    return wakes(FUTEX_WAKE, NULL, 0);
}
static bool wake_with_its_bits_ends_a_wait(void) {
    return wakes(FUTEX_WAKE_BITSET, NULL, 6);
}
static bool requeue_ends_a_wait(void) {
    return wakes(FUTEX_CMP_REQUEUE, &other, 0);
}
static bool wake_with_other_bits_does_not(void) {
    return beside(await_word), usleep(SOON), !futex(&word, FUTEX_WAKE_BITSET, 1, 0, NULL, 1) && !done;
}
static bool requeue_compares(void) {
    return futex(&word, FUTEX_CMP_REQUEUE, 1, 0, &other, 1) == -1 && errno == EAGAIN;
}
static void let_another_hold(void) {
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind), pthread_mutexattr_setprotocol(&kind, PTHREAD_PRIO_INHERIT);
    pthread_mutex_init(&mutex, &kind), beside(hold), sem_wait(&semaphore);
}
static bool inheriting_mutex_is_awaited(void) {
    return let_another_hold(), done = true, !pthread_mutex_lock(&mutex);
}
static bool inheriting_mutex_times_out(void) {
    let_another_hold();
    struct timespec until = soon(CLOCK_REALTIME);
    return pthread_mutex_timedlock(&mutex, &until) == ETIMEDOUT;
}

/* ---- pipes and sockets ---- */

static bool arrives(pthread_t reader, ssize_t size) {
    return size == LARGE && !pthread_join(reader, NULL) && !memcmp(bytes, got, LARGE);
}
static void use_sockets(void) {
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
}
static bool large_write_waits(void) {
    pthread_t reader = beside(drain);
    return arrives(reader, write(ends[1], bytes, LARGE));
}
static bool large_writev_waits(void) {
    pthread_t reader = beside(drain);
    return arrives(reader, writev(ends[1], (struct iovec[]){{bytes, 7}, {NULL, 0}, {bytes + 7, LARGE - 7}}, 3));
}
static bool large_send_waits(void) {
    pthread_t reader = (use_sockets(), beside(drain));
    return arrives(reader, send(ends[1], bytes, LARGE, MSG_NOSIGNAL));
}
static bool large_sendmsg_waits(void) {
    pthread_t reader = (use_sockets(), beside(drain));
    return arrives(reader,
                   sendmsg(ends[1], &(struct msghdr){.msg_iov = &(struct iovec){bytes, LARGE}, .msg_iovlen = 1}, 0));
}
static bool small_writes_fill_a_pipe(void) {
    pthread_t reader = beside(drain);
    ssize_t size = 0;
    while (size < LARGE && write(ends[1], bytes + size, 4000) == 4000) size += 4000;
    return arrives(reader, size);
}
static bool is_partial(ssize_t size) {
    return size > 0 && size < LARGE;
}
static bool signal_ends_a_write(void) {
    return handle(SIGALRM, SA_RESTART), alarm_often(), is_partial(write(ends[1], bytes, LARGE));
}
static bool close_ends_a_write(void) {
    handle(SIGPIPE, 0), beside(close_late);
    return is_partial(write(ends[1], bytes, LARGE)) && write(ends[1], bytes, 1) == -1 && errno == EPIPE;
}
static void limit(int end, int option) {
    use_sockets(), setsockopt(ends[end], SOL_SOCKET, option, &(struct timeval){0, SOON}, sizeof(struct timeval));
}
static bool recv_times_out(void) {
    return limit(0, SO_RCVTIMEO), recv(ends[0], got, 1, 0) == -1 && errno == EAGAIN;
}
static bool send_times_out(void) {
    return limit(1, SO_SNDTIMEO), is_partial(send(ends[1], bytes, LARGE, 0));
}
static bool read_of_nothing_returns(void) {
    return read(ends[0], got, 0) == 0;
}
/* A busy machine may delay the call until the other thread has written, so it tries again. */
static bool select_tells_the_time_left(void) {
    for (int i = 0; i < LONG; i++) {
        struct timeval left = {LONG, 0};
        fd_set set;
        FD_ZERO(&set);
        FD_SET(ends[0], &set);
        beside(write_late);
        if (select(ends[0] + 1, &set, NULL, NULL, &left) != 1 || read(ends[0], got, 1) != 1) return false;
        if (left.tv_sec * 1000000 + left.tv_usec < LONG * 1000000 - SOON / 2) return true;
    }
    return false;
}
static bool ppoll_uses_up_its_time(void) {
    struct timespec left = {0, SOON * 1000};
    return !syscall(SYS_ppoll, NULL, 0, &left, NULL, 0) && !left.tv_nsec;
}

/* ---- timers and clocks ---- */

static bool set_soon(int timer) {
    return !timerfd_settime(timer, 0, &(struct itimerspec){.it_value = {0, SOON * 1000}}, NULL);
}
static bool timerfd_outlives_a_descriptor(void) {
    int timer = timerfd_create(CLOCK_MONOTONIC, 0), copy = dup(timer);
    return set_soon(timer) && !close(timer) && is_ready(copy, LONG * 1000);
}
static bool timerfd_outlives_a_process(void) {
    int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    if (!fork()) _exit(!set_soon(timer));
    return wait(NULL) > 0 && is_ready(timer, LONG * 1000);
}
static bool timerfd_is_stopped_by_its_copy(void) {
    int timer = timerfd_create(CLOCK_MONOTONIC, 0), copy = dup(timer);
    return set_soon(timer) && !timerfd_settime(copy, 0, &(struct itimerspec){0}, NULL) && !is_ready(timer, SOON / 500);
}
static bool rests(clockid_t clock) {
    double before = seconds(clock);
    return usleep(5 * SOON), before >= 0 && before < LONG && seconds(clock) - before < 4 * SOON / 1e6;
}
static bool process_time_rests(void) {
    return rests(CLOCK_PROCESS_CPUTIME_ID);
}
static bool thread_time_rests(void) {
    clockid_t own;
    return !pthread_getcpuclockid(pthread_self(), &own) && rests(own) && seconds(CLOCK_THREAD_CPUTIME_ID) < LONG;
}
static bool processor_time_passes(void) {
    struct rusage usage;
    while (clock() < CLOCKS_PER_SEC / 200) continue;
    return !getrusage(RUSAGE_SELF, &usage) && usage.ru_utime.tv_usec + usage.ru_stime.tv_usec > 0;
}
static bool tai_is_a_date(void) {
    struct timespec until = soon(CLOCK_TAI);
    double ahead = seconds(CLOCK_TAI) - seconds(CLOCK_REALTIME);
    return ahead > -LONG && ahead < 60 && !clock_nanosleep(CLOCK_TAI, TIMER_ABSTIME, &until, NULL);
}
static bool unknown_clock_fails(void) {
    return seconds(99) < 0 && errno == EINVAL;
}
static bool times_counts_a_sleep(void) {
    clock_t before = times(&(struct tms){0});
    return usleep(2 * SOON), times(&(struct tms){0}) - before >= 3;
}

/* clang-format off */
#define PROBES(P) \
    P(signalfd_is_polled) P(signalfd_is_read_once) P(signalfd_is_in_an_epoll) P(rdtsc_keeps_the_handler_and_the_mask) \
    P(futex_wait_restarts) P(futex_wait_is_interrupted) P(wake_ends_a_wait) P(wake_with_its_bits_ends_a_wait) \
    P(requeue_ends_a_wait) P(wake_with_other_bits_does_not) P(requeue_compares) P(inheriting_mutex_is_awaited) \
    P(inheriting_mutex_times_out) P(large_write_waits) P(large_writev_waits) P(large_send_waits) P(large_sendmsg_waits) \
    P(small_writes_fill_a_pipe) P(signal_ends_a_write) P(close_ends_a_write) P(recv_times_out) P(send_times_out) \
    P(read_of_nothing_returns) P(select_tells_the_time_left) P(timerfd_outlives_a_descriptor) P(timerfd_outlives_a_process) \
    P(timerfd_is_stopped_by_its_copy) P(process_time_rests) P(thread_time_rests) P(processor_time_passes) P(tai_is_a_date) \
    P(ppoll_uses_up_its_time) P(unknown_clock_fails) P(times_counts_a_sleep)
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
#define TRY(name) try(#name, name);
    PROBES(TRY)
    while (getchar() != EOF) continue;
}
