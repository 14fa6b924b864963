/* How much more memory this process can get: the minimum of what the machine has free and what the limits of its cgroup
 * (a container or a systemd unit) and all enclosing cgroups leave. Each group has a folder with its limits. Cgroups
 * version 2 has one tree of these; version 1 has a separate tree for memory. In a container, the tree's root may be the
 * container's own group, whatever its path is outside. */
#pragma once

#include <stdint.h>

/* Bytes; -1: unknown. root: "", or the folder that a test uses as /. */
int64_t memory_left(const char *root);

struct memory_room {
    uint64_t most, left; /* bytes that the process may use in all, and how many of them it does not use yet */
};
/* Also heeds the limits of the process itself (ulimit -v and -d). If nothing is known, the room is very large. */
struct memory_room memory_room(void);
/* Bytes that the process has freed, and that the allocator keeps for it. They are not part of `left`. Slow. */
uint64_t memory_reusable(void);

/* The number after `key` on the line of that file that begins with it. If key is "", the number-th number of the file.
 * -1: not found. */
int64_t number_in(const char *path, const char *key, int number);
