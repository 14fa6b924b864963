/* How long something took, in real time. For budgets, benchmarks and reports: code that a run's result depends on,
 * above all a protocol, must not call these. */
#pragma once

#include <stdint.h>

/* Nanoseconds since some fixed moment; never runs backwards. */
int64_t stopwatch_ns(void);
/* The same, but it keeps running while the host is suspended. Timed waits cannot use this clock. */
int64_t stopwatch_sleepless_ns(void);

/* The calling thread's processor time in nanoseconds. It excludes time when the thread was descheduled or the program
 * was stopped. Costs a system call. */
int64_t stopwatch_work_ns(void);
/* Nanoseconds that the calling thread was ready to work and had no processor; 0 if the system does not say. Reads a
 * file. */
int64_t stopwatch_queued_ns(void);
