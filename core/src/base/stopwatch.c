#include "base/stopwatch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static int64_t read_clock(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

int64_t stopwatch_ns(void) {
    return read_clock(CLOCK_MONOTONIC);
}

int64_t stopwatch_sleepless_ns(void) {
    return read_clock(CLOCK_BOOTTIME);
}

int64_t stopwatch_work_ns(void) {
    return read_clock(CLOCK_THREAD_CPUTIME_ID);
}

int64_t stopwatch_queued_ns(void) {
    char line[96];
    FILE *file = fopen("/proc/thread-self/schedstat", "re"); /* time on a processor, time in the queue, turns */
    if (!file) return 0;
    const char *second = fgets(line, sizeof line, file) ? strchr(line, ' ') : NULL;
    fclose(file);
    return second ? strtoll(second, NULL, 10) : 0;
}
