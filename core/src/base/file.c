#include "base/file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define CHUNK 65536
#define LOCK_WAIT_MS 2000 /* for another writer; without a limit, a caller that holds the lock would hang */

static qrt_status judge(const char *path, const struct os_about *about, uint64_t most, struct error *e) {
    static const char *const kinds[] = {
        [OS_FOLDER] = "a directory", [OS_PIPE] = "a pipe", [OS_SOCKET] = "a socket", [OS_DEVICE] = "a device"};
    if (about->kind != OS_FILE)
        return error_set(e, QRT_EIO, "%.300s is %s, not a file: save the content to a file, and give its path", path,
                         kinds[about->kind]);
    if (about->size <= most) return QRT_OK;
    return error_set(e, QRT_EIO, "%.300s has %llu bytes, and such a file has at most %llu", path,
                     (unsigned long long)about->size, (unsigned long long)most);
}

static qrt_status unreadable(const char *path, struct error *e) {
    return error_set(e, QRT_EIO, "%.300s cannot be read: %s%s", path, strerror(errno),
                     errno == EMFILE ? "; raise the limit (ulimit -n)" : "");
}

qrt_status file_check(const char *path, uint64_t most, struct error *e) {
    struct os_about about;
    if (!os_about(path, &about)) return unreadable(path, e);
    qrt_status status = judge(path, &about, most, e);
    if (status) return status;
    return os_may(path, OS_MAY_READ) ? QRT_OK : unreadable(path, e);
}

/* Reads until the end of the file, whatever its reported size: a file may grow while it is read, and files in /proc
 * have no size. */
static qrt_status take_all(int fd, const char *path, uint64_t most, struct buffer *out, struct error *e) {
    size_t before = out->size;
    for (int64_t n = 1; n;) {
        n = os_read(fd, buffer_extend(out, CHUNK), CHUNK);
        out->size -= CHUNK - (size_t)(n > 0 ? n : 0);
        if (n < 0) return unreadable(path, e);
        if (out->size - before > most)
            return error_set(e, QRT_EIO, "%.300s has more than the %llu bytes that such a file may have", path,
                             (unsigned long long)most);
    }
    return QRT_OK;
}

qrt_status file_read(const char *path, uint64_t most, struct buffer *out, struct error *e) {
    struct os_about about;
    int fd = os_open(path, OS_READ, OS_PRIVATE);
    if (fd < 0) { /* Windows opens no folder */
        qrt_status status = unreadable(path, e);
        return os_about(path, &about) && about.kind != OS_FILE ? judge(path, &about, most, e) : status;
    }
    qrt_status status = os_about_open(fd, &about) ? judge(path, &about, most, e) : unreadable(path, e);
    if (!status) status = take_all(fd, path, most, out, e);
    os_close(fd);
    return status;
}

bool file_write(int fd, const void *data, uint64_t size) {
    for (uint64_t done = 0; done < size;) {
        int64_t n = os_write(fd, (const uint8_t *)data + done, size - done);
        if (n == 0) errno = EIO;
        if (n <= 0) return false;
        done += (uint64_t)n;
    }
    return true;
}

bool file_write_at(int fd, const void *data, uint64_t size, uint64_t offset) {
    for (uint64_t done = 0; done < size;) {
        int64_t n = os_write_at(fd, (const uint8_t *)data + done, size - done, offset + done);
        if (n == 0) errno = EIO;
        if (n <= 0) return false;
        done += (uint64_t)n;
    }
    return true;
}

enum replacement { REPLACED, REPLACEMENT_UNDONE, REPLACEMENT_TORN };

/* The file keeps its blocks until the end, so a full disk still has room for the earlier content, unless it copies on
 * write. */
static enum replacement overwrite_or_undo(int fd, const char *text, size_t size, const struct buffer *earlier) {
    if (file_write_at(fd, text, size, 0) && os_resize(fd, size)) return REPLACED;
    int why = errno;
    bool resized = os_resize(fd, earlier->size), rewritten = file_write_at(fd, earlier->data, earlier->size, 0);
    errno = why;
    return resized && rewritten ? REPLACEMENT_UNDONE : REPLACEMENT_TORN;
}

/* Writes in place, and undoes a write that fails if it could read the file. A kill in between can damage the file. */
static enum replacement file_replace(const char *path, const char *text, size_t size) {
    struct buffer earlier = {0};
    struct error e = {0};
    bool known = !file_check(path, FILE_SIZE_MAX, &e);
    int fd = os_open(path, known ? OS_UPDATE : OS_CREATE, OS_PUBLIC);
    bool created = fd >= 0 && !known;
    if (fd >= 0) os_lock_file(fd, LOCK_WAIT_MS);
    if (fd >= 0 && known && take_all(fd, path, FILE_SIZE_MAX, &earlier, &e)) {
        os_close(fd);
        fd = -1;
        known = false;
    }
    if (fd < 0 && !known) fd = os_open(path, OS_REPLACE, OS_PUBLIC); /* a pipe, a device, or a link to no file */
    enum replacement result = REPLACEMENT_UNDONE;
    if (fd >= 0 && known) result = overwrite_or_undo(fd, text, size, &earlier);
    if (fd >= 0 && !known) result = file_write(fd, text, size) ? REPLACED : REPLACEMENT_TORN;
    if (fd >= 0 && !os_close(fd)) result = REPLACEMENT_TORN;
    int why = errno;
    if (created && result != REPLACED) os_remove(path);
    buffer_free(&earlier);
    errno = why;
    return result;
}

/* Creates a file in the target's folder. The caller frees *name, also after a failure. */
static int temporary_open(const char *target, enum os_access access, char **name) {
    int folder_length = (int)strlen(target);
    while (folder_length && !strchr(OS_SEPARATORS, target[folder_length - 1])) folder_length--;
    for (unsigned n = 0;; n++) {
        *name = mem_format("%.*s" FILE_TEMPORARY "%d-%u", folder_length, target, os_process_id(), n);
        int fd = os_open(*name, OS_CREATE, access);
        if (fd >= 0 || errno != EEXIST) return fd;
        free(*name);
    }
}

/* Gives the target the content of the complete temporary file. That file replaces a torn target, or else stays
 * beside it: a whole content matters more than the identity. */
static bool temporary_adopt(const char *name, const char *target, const void *data, size_t size) {
    enum replacement result = file_replace(target, data, size);
    if (result == REPLACEMENT_TORN) return os_rename(name, target);
    int why = errno;
    os_remove(name);
    errno = why;
    if (result == REPLACEMENT_UNDONE) result = file_replace(target, data, size); /* now it has that room too */
    return result == REPLACED;
}

/* Returns 0, or the errno of the step that failed. */
static int write_beside_first(const char *target, const void *data, size_t size) {
    bool exists = os_about(target, &(struct os_about){0});
    char *name;
    int fd = temporary_open(target, exists ? OS_PRIVATE : OS_PUBLIC, &name);
    int why = fd >= 0 && file_write(fd, data, size) ? 0 : errno;
    if (fd >= 0 && !os_close(fd) && !why) why = errno;
    if (!why && !exists && !os_rename(name, target)) why = errno;
    if (fd >= 0 && why) os_remove(name);
    if (!why && exists && !temporary_adopt(name, target, data, size)) why = errno;
    free(name);
    return why;
}

/* Whether the system has refused a new name or a rename. A full or failing disk is no refusal. */
static bool errno_is_refusal(int why) {
    return why == EACCES || why == EPERM || why == EROFS || why == EBUSY || why == EXDEV || why == ENOENT ||
           why == ENAMETOOLONG || why == EINVAL || why == ENOSYS || why == ENOTSUP;
}

bool file_export(const char *path, const void *data, size_t size) {
    char *target = os_rename_target(path);
    if (!target) return file_replace(path, data, size) == REPLACED;
    int why = write_beside_first(target, data, size);
    free(target);
    if (errno_is_refusal(why)) return file_replace(path, data, size) == REPLACED;
    errno = why;
    return !why;
}
