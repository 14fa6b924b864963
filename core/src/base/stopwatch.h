/* How long something took, in real time. For budgets, benchmarks and reports: code that a run's result depends on,
 * above all a protocol, must not call these. */
#pragma once

#include "base/os/os.h"

/* Nanoseconds since some fixed moment; never runs backwards. */
static inline int64_t stopwatch_ns(void) {
    return os_clock_ns(OS_CLOCK_STEADY);
}

/* The calling thread's processor time in nanoseconds. It excludes time when the thread was descheduled or the program
 * was stopped. Costs a system call. */
static inline int64_t stopwatch_work_ns(void) {
    return os_clock_ns(OS_CLOCK_WORK);
}
/* Nanoseconds that the calling thread was ready to work and had no processor; 0 if the system does not say. Reads a
 * file. */
static inline int64_t stopwatch_queued_ns(void) {
    return os_clock_ns(OS_CLOCK_QUEUED);
}
