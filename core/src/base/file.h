/* File helpers. Files that users name (plans, runs, histories, scripts, keys) must be regular files. Any other kind is
 * refused before it is read: a pipe would block, and a device might never end. */
#pragma once

#include "base/memory.h"
#include "base/status.h"

#define FILE_SIZE_MAX (UINT64_C(1) << 30) /* the largest file that may be read whole */

/* Checks that the file can be read and has at most `most` bytes. Fails with QRT_EIO and the reason. */
qrt_status file_check(const char *path, uint64_t most, struct error *e);
/* Appends the file's content to out. Fails with QRT_EIO and the reason. */
qrt_status file_read(const char *path, uint64_t most, struct buffer *out, struct error *e);

/* open() with close-on-exec, not interrupted by signals. mode: for a file that it creates. */
int file_open(const char *path, int flags, unsigned mode);
/* The same for a name in an open folder. Only the owner can access a file that it creates. */
int file_open_in(int folder, const char *name, int flags);
/* posix_fallocate, not interrupted by signals. Returns the error number, or 0. */
int file_allocate(int fd, uint64_t size);

/* Moves a descriptor to a number above 9, clear of those that a child process is given. Closes fd. Returns -1 for
 * -1. */
int file_high(int fd);
/* Writes all of it at that offset; false with errno. */
bool file_write_at(int fd, const void *data, uint64_t size, uint64_t offset);
/* Makes a folder's directory entries durable; false with errno. */
bool folder_sync(const char *path);
/* Creates the folder if it is missing, accessible only to its owner, and makes its name durable; false with errno. */
bool folder_create(const char *path);
/* Writes a file with exactly this content, accessible only to its owner. Syncs the content but not the name; false with
 * errno. */
bool file_save(const char *path, const void *data, uint64_t size);
