#include "base/memory_left.h"

#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/memory.h"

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
        if (!at++) return -1;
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
    text_format(path, sizeof path, "%s%s%s/%s", root, v->tree, group, v->used);
    int64_t used = number_in(path, "", 0);
    text_format(path, sizeof path, "%s%s%s/memory.stat", root, v->tree, group);
    int64_t cache = number_in(path, v->cache, 0);
    if (most < 0 || used < 0) return -1;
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

struct memory_room memory_room(void) {
    struct memory_room room = {UINT64_C(1) << 60, UINT64_C(1) << 60};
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

uint64_t memory_reusable(void) {
#if defined(__GLIBC__) && __GLIBC_MINOR__ >= 33
    return mallinfo2().fordblks;
#elif defined(__GLIBC__)
    return (unsigned)mallinfo().fordblks; /* too low above 4 GiB */
#else
    return 0;
#endif
}
