/* macOS: what posix.c leaves of system.h. It uses only calls that Linux has too, so that it can be tested there. */
#include <fcntl.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/os/live/system.h"
#include "quorate.h"

#define DESCRIPTORS_WANTED 10240 /* OPEN_MAX of macOS, which may refuse more */

const unsigned os_wakeup_descriptors = 2;

bool os_wakeup_open(struct os_wakeup *w) {
    int ends[2];
    *w = (struct os_wakeup){OS_NO_SOCKET, OS_NO_SOCKET};
    if (pipe(ends)) return false;
    for (int i = 0; i < 2; i++) {
        fcntl(ends[i], F_SETFD, FD_CLOEXEC);
        fcntl(ends[i], F_SETFL, O_NONBLOCK);
    }
    *w = (struct os_wakeup){ends[0], ends[1]};
    return true;
}

enum os_polled os_poll(os_socket first, os_socket other, int64_t ns) {
    struct pollfd items[] = {{first, POLLIN, 0}, {other, POLLIN, 0}};
    int ready = poll(items, other == OS_NO_SOCKET ? 1 : 2, os_poll_ms(ns));
    if (items[0].revents) return OS_POLL_FIRST;
    return ready ? OS_POLL_OTHER : OS_POLL_TIMEOUT;
}

/* On macOS this clock runs while the host is suspended. On Linux it does not. */
int64_t stopwatch_sleepless_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC_RAW, &now);
    return now.tv_sec * QRT_SECOND + now.tv_nsec;
}

bool os_random(void *data, size_t size) {
    return !getentropy(data, size);
}

int os_current_cpu(void) {
    return 0;
}

uint64_t os_descriptor_limit(void) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit)) return UINT64_MAX;
    struct rlimit raised = {limit.rlim_max < DESCRIPTORS_WANTED ? limit.rlim_max : DESCRIPTORS_WANTED, limit.rlim_max};
    return raised.rlim_cur > limit.rlim_cur && !setrlimit(RLIMIT_NOFILE, &raised) ? raised.rlim_cur : limit.rlim_cur;
}
