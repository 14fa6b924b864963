/* What only Linux has. Only the folders that run nowhere else include this (tests/style/layers.py lists them). */
#pragma once

#include <errno.h>
#include <pthread.h>

#include "base/os/posix.h"
#include "base/thread.h"

/* ---- files ---- */

/* open() with close-on-exec, not interrupted by signals. mode: for a file that it creates. */
int file_open(const char *path, int flags, unsigned mode);
/* The same for a name in an open folder. Only the owner can access a file that it creates. */
int file_open_in(int folder, const char *name, int flags);
/* Moves a descriptor to a number above 9, clear of those that a child process is given. Closes fd. Returns -1 for
 * -1. */
int file_high(int fd);
/* Makes a folder's directory entries durable; false with errno. */
bool folder_sync(const char *path);
/* Creates the folder if it is missing, accessible only to its owner, and makes its name durable; false with errno. */
bool folder_create(const char *path);
/* Writes a file with exactly this content, accessible only to its owner. Syncs the content but not the name; false with
 * errno. */
bool file_save(const char *path, const void *data, uint64_t size);

/* ---- memory ---- */

/* How many more bytes this process can get; -1: unknown. That is the minimum of what the machine has free and what the
 * limits of its cgroup (a container or a systemd unit) and all enclosing cgroups leave. Each group has a folder with
 * its limits. Cgroups version 2 has one tree of these; version 1 has a separate tree for memory. In a container, the
 * tree's root may be the container's own group, whatever its path is outside. root: "", or the folder that a test uses
 * as /. */
int64_t memory_left(const char *root);
/* The number after `key` on the line of that file that begins with it. If key is "", the number-th number of the file.
 * -1: not found. */
int64_t number_in(const char *path, const char *key, int number);
