/* System definitions that the core needs and wasi-libc lacks. This file is included before every source file. */
#pragma once

#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>
#include <time.h>

#define CLOCK_BOOTTIME CLOCK_MONOTONIC
#define F_DUPFD_CLOEXEC F_GETFL
#define FALLOC_FL_KEEP_SIZE 1

typedef unsigned char sigset_t; /* there are no signals */
#define SIG_SETMASK 0
#define sigfillset(set) (*(set) = 0)
#define sigdelset(set, number) ((void)(set), (void)(number))
#define pthread_sigmask(how, set, before) ((void)(set), (void)(before), 0)

void qsort_r(void *all, size_t count, size_t size, int (*order)(const void *, const void *, void *), void *context);
