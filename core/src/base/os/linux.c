/* Linux: its part of os.h, and linux.h. */
#include "base/os/linux.h"

#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"

#define SECOND 1000000000

/* ---- files ---- */

int file_open(const char *path, int flags, unsigned mode) {
    int fd;
    do fd = open(path, flags | O_CLOEXEC, (mode_t)mode);
    while (fd < 0 && errno == EINTR);
    return fd;
}

int file_open_in(int folder, const char *name, int flags) {
    int fd;
    do fd = openat(folder, name, flags | O_CLOEXEC, 0600);
    while (fd < 0 && errno == EINTR);
    return fd;
}

bool os_allocate(int fd, uint64_t size) {
    do errno = posix_fallocate(fd, 0, (off_t)size);
    while (errno == EINTR);
    return !errno;
}

bool os_sync(int fd) {
    return !fdatasync(fd);
}

int file_high(int fd) {
    int high = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 10);
    if (fd >= 0) close(fd);
    return high;
}

bool folder_sync(const char *path) {
    int fd = file_open(path, O_RDONLY | O_DIRECTORY, 0);
    bool synced = fd >= 0 && !fsync(fd);
    int number = errno;
    if (fd >= 0) close(fd);
    errno = number;
    return synced;
}

bool folder_create(const char *path) {
    if (mkdir(path, 0700)) return errno == EEXIST;
    char *parent = mem_format("%s/..", path);
    bool synced = folder_sync(parent) || errno == EACCES; /* the parent may be unreadable */
    int number = errno;
    free(parent);
    errno = number;
    return synced;
}

bool file_save(const char *path, const void *data, uint64_t size) {
    int fd = file_open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    bool saved = fd >= 0 && file_write_at(fd, data, size, 0) && !fsync(fd);
    int number = errno;
    if (fd >= 0) close(fd);
    errno = number;
    return saved;
}

/* The page is filled first and then moved, so other threads never see it empty. */
bool page_detach(void *page, size_t size, int fd, uint64_t offset) {
    void *fresh = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (fresh == MAP_FAILED) return false;
    while (pread(fd, fresh, size, (off_t)offset) < 0 && errno == EINTR) {}
    return mremap(fresh, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, page) == page;
}

/* ---- memory ---- */

static const struct version { /* of cgroups */
    const char *line;         /* what precedes the group's path in /proc/self/cgroup, after the number */
    const char *tree, *most, *used, *cache;
} versions[] = {
    {"::", "/sys/fs/cgroup", "memory.max", "memory.current", "inactive_file "},
    {":memory:", "/sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file "},
};

static bool read_text(const char *path, char *text, size_t room) {
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : read(fd, text, room - 1);
    if (fd >= 0) close(fd);
    if (size > 0) text[size] = 0;
    return size > 0;
}

int64_t number_in(const char *path, const char *key, int number) {
    char text[8192];
    if (!read_text(path, text, sizeof text)) return -1;
    const char *at = text;
    while (strncmp(at, key, strlen(key)) != 0) {
        at = strchr(at, '\n');
        if (!at) return -1;
        at++;
    }
    at += strlen(key);
    for (char *end;; at = end) {
        long long value = strtoll(at, &end, 10);
        if (end == at) return -1;
        if (!number--) return value;
    }
}

static int64_t lesser(int64_t a, int64_t b) {
    return a < 0 || (b >= 0 && b < a) ? b : a;
}

/* The bytes left under that one group's limit; -1: it has no limit. */
static int64_t left_in(const char *root, const struct version *v, const char *group) {
    char path[PATH_MAX];
    text_format(path, sizeof path, "%s%s%s/%s", root, v->tree, group, v->most);
    int64_t most = number_in(path, "", 0);
    if (most < 0 || most > INT64_MAX / 2) return -1; /* version 1 writes a huge number for no limit */
    text_format(path, sizeof path, "%s%s%s/%s", root, v->tree, group, v->used);
    int64_t used = number_in(path, "", 0);
    text_format(path, sizeof path, "%s%s%s/memory.stat", root, v->tree, group);
    int64_t cache = number_in(path, v->cache, 0);
    if (used < 0) return -1;
    int64_t left = most - used + (cache > 0 ? cache : 0);
    return left > 0 ? left : 0;
}

/* The cgroup of this process; "": unknown, or the root. */
static void group_of(const char *root, const struct version *v, char group[PATH_MAX]) {
    char path[PATH_MAX], text[PATH_MAX];
    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    *group = 0;
    const char *at = read_text(path, text, sizeof text) ? strstr(text, v->line) : NULL;
    if (at) snprintf(group, PATH_MAX, "%.*s", (int)strcspn(at + strlen(v->line), "\n"), at + strlen(v->line));
    if (!strcmp(group, "/")) *group = 0;
}

int64_t memory_left(const char *root) {
    char group[PATH_MAX], path[PATH_MAX];
    snprintf(path, sizeof path, "%s/proc/meminfo", root);
    int64_t available = number_in(path, "MemAvailable:", 0), left = available < 0 ? -1 : available * 1024;
    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        group_of(root, &versions[i], group);
        for (char *end = group + strlen(group); end; end = strrchr(group, '/')) {
            *end = 0;
            left = lesser(left, left_in(root, &versions[i], group));
        }
    }
    return left;
}

/* The pages of the process, by their position in /proc/self/statm. */
enum pages { PAGES_MAPPED = 0, PAGES_RESIDENT = 1, PAGES_DATA = 5 };

static uint64_t bytes_used(enum pages kind) {
    int64_t pages = number_in("/proc/self/statm", "", (int)kind);
    return pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

static void heed(struct memory_room *room, uint64_t most, uint64_t used) {
    uint64_t left = most > used ? most - used : 0;
    if (most < room->most) room->most = most;
    if (left < room->left) room->left = left;
}

/* Also heeds the limits of the process itself (ulimit -v and -d). */
struct memory_room os_memory_room(void) {
    struct memory_room room = OS_ROOM_UNKNOWN;
    struct rlimit limit;
    int64_t left = memory_left("");
    uint64_t resident = bytes_used(PAGES_RESIDENT);
    if (left >= 0) heed(&room, (uint64_t)left + resident, resident);
    if (!getrlimit(RLIMIT_AS, &limit) && limit.rlim_cur != RLIM_INFINITY)
        heed(&room, limit.rlim_cur, bytes_used(PAGES_MAPPED));
    if (!getrlimit(RLIMIT_DATA, &limit) && limit.rlim_cur != RLIM_INFINITY)
        heed(&room, limit.rlim_cur, bytes_used(PAGES_DATA));
    return room;
}

uint64_t os_memory_reusable(void) {
#if defined(__GLIBC__) && __GLIBC_MINOR__ >= 33
    return mallinfo2().fordblks;
#elif defined(__GLIBC__)
    return (unsigned)mallinfo().fordblks; /* too low above 4 GiB */
#else
    return 0;
#endif
}

void os_memory_keep(int size) {
#ifdef __GLIBC__
    mallopt(M_MMAP_THRESHOLD, size);
    mallopt(M_TRIM_THRESHOLD, 1 << 30);
#else
    (void)size;
#endif
}

/* ---- clocks ---- */

static int64_t read_clock(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * SECOND + now.tv_nsec;
}

int64_t os_clock_ns(enum os_clock clock) {
    if (clock != OS_CLOCK_QUEUED) return read_clock(clock == OS_CLOCK_WORK ? CLOCK_THREAD_CPUTIME_ID : CLOCK_MONOTONIC);
    int64_t queued =
        number_in("/proc/thread-self/schedstat", "", 1); /* time on a processor, time in the queue, turns */
    return queued > 0 ? queued : 0;
}

/* ---- threads ---- */

bool os_thread_start(os_thread *thread, void *(*body)(void *), void *self, const char *name) {
    sigset_t before;
    signals_hold(&before);
    int number = pthread_create(thread, NULL, body, self);
    signals_release(&before);
    if (!number) pthread_setname_np(*thread, name);
    errno = number;
    return !number;
}

/* Its timed waits use CLOCK_MONOTONIC. */
void os_condition_init(os_condition *c) {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(c, &attributes);
    pthread_condattr_destroy(&attributes);
}

bool os_wait_until(os_condition *c, os_mutex *m, int64_t until_ns) {
    return !pthread_cond_timedwait(c, m, &(struct timespec){until_ns / SECOND, until_ns % SECOND});
}
