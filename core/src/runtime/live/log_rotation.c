/* Follows a log file that was moved or removed, for standalone nodes. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "runtime/live/log.h"

qrt_status log_reopen(struct live *l, struct error *e) {
    struct log *g = l->log;
    if (!*g->path) return QRT_OK;
    int fd = log_open_file(g->path, e);
    if (fd < 0) return e->status;
    /* The descriptor's number stays the same, so that no thread writes to a closed descriptor. */
    bool moved = dup3(fd, g->fd, O_CLOEXEC) >= 0;
    if (!moved) error_set(e, QRT_EIO, "the log %s cannot be opened again: %s", g->path, strerror(errno));
    close(fd);
    return moved ? QRT_OK : e->status;
}

bool log_gone(const struct live *l) {
    struct stat own, there;
    if (!l->log || !*l->log->path || fstat(l->log->fd, &own)) return false;
    if (stat(l->log->path, &there)) return errno == ENOENT;
    return own.st_ino != there.st_ino || own.st_dev != there.st_dev; /* another node may have recreated it */
}
