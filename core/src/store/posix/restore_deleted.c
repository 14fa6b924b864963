/* See restore_deleted.h. */
#include "store/posix/restore_deleted.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/linux.h"
#include "store/disk.h"

enum { NAME_SIZE = 64, FILES_MAX = 64, PIECE = 1 << 20 };

struct restorable_file {
    char name[NAME_SIZE];
    int fd;
};

void restorable_add(struct restorable *k, int folder, const char *name) {
    for (size_t i = 0; i < k->count; i++)
        if (!strcmp(k->at[i].name, name)) return;
    int fd = k->count < FILES_MAX && strlen(name) < NAME_SIZE ? file_open_in(folder, name, O_RDONLY) : -1;
    if (fd < 0) return;
    struct restorable_file *f = array_add(k);
    memcpy(f->name, name, strlen(name) + 1);
    f->fd = fd;
}

void restorable_forget(struct restorable *k, const char *name) {
    for (size_t i = 0; i < k->count; i++) {
        if (strcmp(k->at[i].name, name)) continue;
        close(k->at[i].fd);
        k->at[i--] = k->at[--k->count];
    }
}

bool file_was_deleted(int folder, const char *name, int fd) {
    struct stat own, there;
    if (fstat(fd, &own)) return false;
    if (fstatat(folder, name, &there, AT_SYMLINK_NOFOLLOW)) return errno == ENOENT;
    return own.st_ino != there.st_ino || own.st_dev != there.st_dev;
}

static bool copy(int from, int to) {
    uint8_t *piece = mem_alloc(PIECE);
    uint64_t at = 0;
    ssize_t n = 1;
    while (n > 0) {
        do n = pread(from, piece, PIECE, (off_t)at);
        while (n < 0 && errno == EINTR);
        if (n > 0 && !file_write_at(to, piece, (uint64_t)n, at)) n = -1;
        at += n > 0 ? (uint64_t)n : 0;
    }
    int number = errno;
    free(piece);
    errno = number;
    return n == 0;
}

int file_restore(int folder, const char *name, int fd) {
    int new = file_open_in(folder, RESTORE_TEMPORARY, O_RDWR | O_CREAT | O_TRUNC);
    if (new < 0) return -1;
    if (copy(fd, new) && !fsync(new) && !renameat(folder, RESTORE_TEMPORARY, folder, name) && !fsync(folder))
        return new;
    int number = errno;
    close(new);
    unlinkat(folder, RESTORE_TEMPORARY, 0);
    errno = number;
    return -1;
}

int restorable_restore(struct restorable *k, int folder, struct buffer *told) {
    int number = 0;
    for (size_t i = 0; i < k->count; i++) {
        struct restorable_file *f = &k->at[i];
        if (!file_was_deleted(folder, f->name, f->fd)) continue;
        int new = file_restore(folder, f->name, f->fd);
        if (new < 0) {
            number = errno;
            continue;
        }
        close(f->fd);
        f->fd = new;
        names_add(told, f->name);
    }
    return number;
}

void restorable_free(struct restorable *k) {
    for (size_t i = 0; i < k->count; i++) close(k->at[i].fd);
    array_free(k);
    *k = (struct restorable){0};
}
