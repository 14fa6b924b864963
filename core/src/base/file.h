/* File helpers. Files that users name (plans, runs, histories, scripts, keys) must be regular files. Any other kind is
 * refused before it is read: a pipe would block, and a device might never end. */
#pragma once

#include "base/memory.h"
#include "base/os/os.h"
#include "base/status.h"

#define FILE_SIZE_MAX (UINT64_C(1) << 30) /* the largest file that may be read whole */
#define FILE_TEMPORARY ".quorate-saving-" /* begins the names of file_export's temporary files */

/* Checks that the file can be read and has at most `most` bytes. Fails with QRT_EIO and the reason. */
qrt_status file_check(const char *path, uint64_t most, struct error *e);
/* Appends the file's content to out. Fails with QRT_EIO and the reason. */
qrt_status file_read(const char *path, uint64_t most, struct buffer *out, struct error *e);

/* These write all of it; false with errno. */
bool file_write(int fd, const void *data, uint64_t size);
bool file_write_at(int fd, const void *data, uint64_t size, uint64_t offset);
/* Saves a file for the user; false with errno. It first writes a temporary file, where that is allowed: a lack of room
 * shows there, and after a kill one of the two files is whole. A file that exists is then overwritten, so it keeps its
 * identity. It does not sync. Symbolic links are followed, and a read-only file is refused. A temporary file that
 * replaces a torn file is readable only by its owner. Two saves take turns by an advisory lock; after 2 s, or on a file
 * system without locks, a save goes ahead without it. */
bool file_export(const char *path, const void *data, size_t size);
