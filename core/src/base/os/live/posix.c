/* The part of system.h that is the same on Linux and macOS. */
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <time.h>
#include <unistd.h>

#include "base/os/live/system.h"
#include "quorate.h"

#define LOG_DESCRIPTOR_MIN 10 /* clear of those that a child process is given */

void os_live_begin(void) {}

void os_live_end(void) {}

bool os_accepts_tcp_maxrt(void) {
    return true;
}

void os_wakeup_close(const struct os_wakeup *w) {
    if (w->reader >= 0) close(w->reader);
    if (w->writer >= 0 && w->writer != w->reader) close(w->writer);
}

void os_wakeup_set(const struct os_wakeup *w) {
    uint64_t one = 1;
    (void)!write(w->writer, &one, sizeof one); /* fails only if it is already readable */
}

void os_wakeup_clear(const struct os_wakeup *w) {
    uint64_t wakes[32];
    while (read(w->reader, wakes, sizeof wakes) == sizeof wakes) {}
}

void os_sleep(int64_t ns) {
    nanosleep(&(struct timespec){ns / QRT_SECOND, ns % QRT_SECOND}, NULL);
}

void os_yield(void) {
    sched_yield();
}

int64_t os_wall_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return now.tv_sec * QRT_SECOND + now.tv_nsec;
}

bool os_utc(int64_t seconds, struct tm *out) {
    return gmtime_r(&(time_t){seconds}, out);
}

void os_thread_detach(os_thread thread) {
    pthread_detach(thread);
}

uint64_t descriptors_left(uint64_t enough) {
    uint64_t left = 0;
    for (int fd = getdtablesize() - 1; fd >= 0 && left < enough; fd--) left += fcntl(fd, F_GETFD) < 0;
    return left;
}

int os_log_open(const char *path) {
    int low;
    do low = open(path, O_WRONLY | O_CREAT | O_APPEND | O_NONBLOCK | O_CLOEXEC, 0640);
    while (low < 0 && errno == EINTR);
    if (low < 0) return -1;
    fcntl(low, F_SETFL, O_APPEND); /* only open() must not wait for a reader */
    int fd = fcntl(low, F_DUPFD_CLOEXEC, LOG_DESCRIPTOR_MIN);
    close(low);
    return fd;
}

/* macOS cannot poll devices such as a terminal, and calls them invalid. */
bool os_log_ready(int fd) {
    struct pollfd room = {fd, POLLOUT, 0};
    return poll(&room, 1, 0) == 1 && room.revents & (POLLOUT | POLLNVAL);
}

uint32_t os_user_id(void) {
    return geteuid();
}
