/* Crash points. A fault comes between two steps, and calls on files do not end a step. So the owner of the disk hears of
 * each call that changes a file, and may end the step there. A sync outlasts its step anyway. */
#include "guest/ptrace/disk.h"

#ifdef PROGRAM_TRACING
#include <fcntl.h>
#include <sys/syscall.h>

#include "base/text.h"

#define PATH_SHOWN 50 /* bytes; a longer path loses its first directories */

/* clang-format off */
static const struct {
    file_handler *handler;
    const char *words;
} CHANGES[] = {
    {on_file_write, "write to"}, {on_open, "open(O_CREAT) of"}, {on_truncate, "truncate of"}, {on_allocate, "fallocate of"},
    {on_rename, "rename to"}, {on_link, "link to"}, {on_unlink, "unlink of"}, {on_symlink, "symlink at"},
    {on_mkdir, "mkdir of"}, {on_mknod, "mknod of"}, {on_chmod, "chmod of"}, {on_chown, "chown of"}, {on_utime, "utime of"},
};
/* clang-format on */

static bool offer_point(const struct node_disk *d, const char *call, const struct inode *file, bool sync) {
    char path[DISK_PATH_MAX];
    char point[DISK_PATH_MAX];
    const char *below = path;
    inode_path(file, path);
    bool at_home = d->config.home && text_skip(&below, d->config.home) && text_skip(&below, "/");
    const char *whole = at_home ? below : path;
    const char *shown = whole;
    while (strlen(shown) > PATH_SHOWN && strchr(shown, '/')) shown = strchr(shown, '/') + 1;
    text_format(point, sizeof point, "%s %s %s%s", sync ? "during" : "right after", call, shown == whole ? "" : ".../",
                shown);
    return d->halts(d->halts_context, d->config.node, point, sync);
}

static const char *change_words(const struct file_call *c, file_handler *handler) {
    if (handler == on_open && (call_of(c->thread) == SYS_creat || call_rest(c, 0) & O_TRUNC)) return "open(O_TRUNC) of";
    if (handler == on_unlink && c->flags & AT_REMOVEDIR) return "rmdir of";
    for (size_t i = 0; i < sizeof CHANGES / sizeof *CHANGES; i++)
        if (CHANGES[i].handler == handler) return CHANGES[i].words;
    return NULL;
}

void crash_point_of_change(const struct file_call *c, file_handler *handler) {
    const struct node_disk *d = c->disk;
    const char *call = d->halts && d->changed.folder ? change_words(c, handler) : NULL;
    if (!call) return;
    struct inode named = {.parent = d->changed.folder, .slot = d->changed.slot};
    c->tracer->halted = offer_point(d, call, &named, false);
}

void crash_point_of_sync(const struct tracer *p, const struct inode *synced) {
    if (p->disk->halts) offer_point(p->disk, "a sync of", synced ? synced : p->disk->inodes[0], true);
}
#endif
