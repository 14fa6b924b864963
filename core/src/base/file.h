/* File helpers. Files that users name (plans, runs, histories, scripts, keys) must be regular files. Any other kind is
 * refused before it is read: a pipe would block, and a device might never end. */
#pragma once

#include "base/memory.h"
#include "base/os/os.h"
#include "base/status.h"

#define FILE_SIZE_MAX (UINT64_C(1) << 30) /* the largest file that may be read whole */

/* Checks that the file can be read and has at most `most` bytes. Fails with QRT_EIO and the reason. */
qrt_status file_check(const char *path, uint64_t most, struct error *e);
/* Appends the file's content to out. Fails with QRT_EIO and the reason. */
qrt_status file_read(const char *path, uint64_t most, struct buffer *out, struct error *e);

/* These write all of it; false with errno. */
bool file_write(int fd, const void *data, uint64_t size);
bool file_write_at(int fd, const void *data, uint64_t size, uint64_t offset);
/* Gives a file that content, or leaves it as it was; false with errno. It writes in place, so that links and permissions
 * stay, and undoes a write that fails. A kill in between can still damage the file. */
bool file_replace(const char *path, const char *text, size_t size);
