/* Pyodide, which is Python in a browser: the part of os.h that posix.c lacks. There is one thread, and no process. */
#include <errno.h>
#include <malloc.h>
#include <time.h>
#include <unistd.h>

#include "base/os/posix.h"

#define MEMORY_BYTES_MAX (UINT64_C(2) << 30) /* addresses end at 4 GiB, and a browser may give less */

bool os_allocate(int fd, uint64_t size) {
    return os_resize(fd, size);
}

bool os_sync(int fd) {
    return fsync(fd) == 0;
}

/* WebAssembly has no page faults, so nothing calls this. */
bool page_detach(void *page, size_t size, int fd, uint64_t offset) {
    (void)page, (void)size, (void)fd, (void)offset;
    return false;
}

struct memory_room os_memory_room(void) {
    uint64_t used = (uintptr_t)sbrk(0);
    return (struct memory_room){MEMORY_BYTES_MAX, used < MEMORY_BYTES_MAX ? MEMORY_BYTES_MAX - used : 0};
}

uint64_t os_memory_reusable(void) {
    return (size_t)mallinfo().fordblks;
}

void os_memory_keep(int size) {
    (void)size; /* the memory of WebAssembly never shrinks */
}

/* A browser does not report CPU time, so all real time counts as work. */
int64_t os_clock_ns(enum os_clock clock) {
    if (clock == OS_CLOCK_QUEUED) return 0;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

bool os_thread_start(os_thread *thread, void *(*body)(void *), void *self, const char *name) {
    (void)thread, (void)body, (void)self, (void)name;
    errno = ENOSYS;
    return false;
}

void os_condition_init(os_condition *c) {
    pthread_cond_init(c, NULL);
}

/* No other thread could end the wait. */
bool os_wait_until(os_condition *c, os_mutex *m, int64_t until_ns) {
    (void)c, (void)m, (void)until_ns;
    return false;
}
