/* Between posix.c and the file of one system. */
#pragma once

#include <signal.h>

#include "base/os/os.h"

/* Blocks all signals on this thread, except those of its own faults, until signals_release. Threads that it starts
 * inherit the mask. So a profiler's or a timer's signal cannot interrupt a call in any library. Pending signals are
 * delivered on release. */
void signals_hold(sigset_t *before);
void signals_release(const sigset_t *before);

/* Replaces a page of a mapping by anonymous memory with the file's content. Runs in a signal handler, so it may only
 * make system calls. */
bool page_detach(void *page, size_t size, int fd, uint64_t offset);
