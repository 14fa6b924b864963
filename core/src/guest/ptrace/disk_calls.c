/* The calls that stop if a node has its own disk. */
#include "guest/ptrace/disk.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>

#define CALL_OPENAT2 437 /* old headers lack these */
#define CALL_FACCESSAT2 439
#define CALL_FCHMODAT2 452
#define CALL_SETXATTRAT 463
#define CALL_REMOVEXATTRAT 466
#define CALL_FILE_SETATTR 469

/* These would bypass the disk, and reach the host's files. For most, programs then use an older call. */
static int64_t on_bypass(struct file_call *c) {
    switch (call_of(c->thread)) {
    case CALL_OPENAT2: return tracer_refuse(c->tracer, "openat2", ENOSYS);
    case CALL_FILE_SETATTR: return tracer_refuse(c->tracer, "file_setattr", ENOSYS);
    case SYS_open_by_handle_at: return tracer_refuse(c->tracer, "open_by_handle_at", EPERM);
    case SYS_acct: return tracer_refuse(c->tracer, "acct", EPERM);
    case SYS_swapon: return tracer_refuse(c->tracer, "swapon", EPERM);
    default: return tracer_refuse(c->tracer, "extended attributes", ENOSYS);
    }
}

/* The kernel looks for the directory on the host. */
static int64_t on_chroot(struct file_call *c) {
    tracer_meet(c->tracer, LIMIT_REFUSED, "chroot into the node's files");
    return AHEAD;
}

/* The same, but some programs have no other way, and fail without a word. */
static int64_t on_io_setup(struct file_call *c) {
    tracer_meet(c->tracer, LIMIT_AIO, "");
    pipes_note(c->tracer->pipes,
               "quorate: there is no kernel AIO (io_setup); turn it off if the program does not start\n");
    return -ENOSYS;
}

#define NOFOLLOW AT_SYMLINK_NOFOLLOW
/* clang-format off */
static const struct row {
    uint32_t number;
    file_handler *handle;
    const char *arguments; /* d: a descriptor, p: a path, f: flags such as AT_EMPTY_PATH, -: another one */
    int flags;             /* that the call implies */
} CALLS[] = {
    {SYS_write, on_file_write, "d"}, {SYS_pwrite64, on_file_write, "d"}, {SYS_writev, on_file_write, "d"},
    {SYS_pwritev, on_file_write, "d"}, {SYS_pwritev2, on_file_write, "d"}, {SYS_sendfile, on_file_write, "d"},
    {SYS_copy_file_range, on_file_write, "--d"}, {SYS_splice, on_file_write, "--d"},
    {SYS_truncate, on_truncate, "p"}, {SYS_ftruncate, on_truncate, "d"}, {SYS_fallocate, on_allocate, "d"},
    {SYS_fsync, on_sync, "d"}, {SYS_fdatasync, on_sync, "d"}, {SYS_syncfs, on_sync, "d"}, {SYS_sync, on_sync, ""},
    {SYS_mmap, on_map, "----d"}, {SYS_msync, on_map_sync, ""},

    {SYS_open, on_open, "p"}, {SYS_openat, on_open, "dp"}, {SYS_creat, on_open, "p"},
    {SYS_execve, on_execute, "p"}, {SYS_execveat, on_execute, "dp--f"},
    {SYS_chdir, on_other_path, "p"}, {SYS_inotify_add_watch, on_other_path, "-p"},
    {SYS_mkdir, on_mkdir, "p"}, {SYS_mkdirat, on_mkdir, "dp"}, {SYS_mknod, on_mknod, "p"}, {SYS_mknodat, on_mknod, "dp"},
    {SYS_symlink, on_symlink, "-p"}, {SYS_symlinkat, on_symlink, "-dp"}, {SYS_link, on_link, "p"}, {SYS_linkat, on_link, "dp--f"},
    {SYS_unlink, on_unlink, "p"}, {SYS_unlinkat, on_unlink, "dpf"}, {SYS_rmdir, on_unlink, "p", AT_REMOVEDIR},
    {SYS_rename, on_rename, "p"}, {SYS_renameat, on_rename, "dp"}, {SYS_renameat2, on_rename, "dp--f"},

    {SYS_chmod, on_chmod, "p"}, {SYS_fchmod, on_chmod, "d"}, {SYS_fchmodat, on_chmod, "dp"}, {CALL_FCHMODAT2, on_chmod, "dp-f"},
    {SYS_chown, on_chown, "p"}, {SYS_lchown, on_chown, "p", NOFOLLOW}, {SYS_fchown, on_chown, "d"}, {SYS_fchownat, on_chown, "dp--f"},
    {SYS_utime, on_utime, "p"}, {SYS_utimes, on_utime, "p"}, {SYS_futimesat, on_utime, "dp"}, {SYS_utimensat, on_utime, "dp-f"},
    {SYS_getxattr, on_other_path, "p"}, {SYS_lgetxattr, on_other_path, "p", NOFOLLOW},
    {SYS_listxattr, on_other_path, "p"}, {SYS_llistxattr, on_other_path, "p", NOFOLLOW},
    {SYS_setxattr, on_set_attribute, "p"}, {SYS_lsetxattr, on_set_attribute, "p", NOFOLLOW}, {SYS_fsetxattr, on_set_attribute, "d"},
    {SYS_removexattr, on_set_attribute, "p"}, {SYS_lremovexattr, on_set_attribute, "p", NOFOLLOW}, {SYS_fremovexattr, on_set_attribute, "d"},

    {SYS_stat, on_stat, "p"}, {SYS_lstat, on_stat, "p", NOFOLLOW}, {SYS_fstat, on_stat, "d"}, {SYS_newfstatat, on_stat, "dp-f"},
    {SYS_statx, on_statx, "dpf"}, {SYS_statfs, on_statfs, "p"}, {SYS_fstatfs, on_statfs, "d"},
    {SYS_access, on_access, "p"}, {SYS_faccessat, on_access, "dp"}, {CALL_FACCESSAT2, on_access, "dp-f"},
    {SYS_readlink, on_readlink, "p", NOFOLLOW}, {SYS_readlinkat, on_readlink, "dp", NOFOLLOW | AT_EMPTY_PATH},
    {SYS_getdents, on_list, "d"}, {SYS_getdents64, on_list, "d"}, {SYS_getcwd, on_getcwd, ""}, {SYS_sysinfo, on_sysinfo, ""},

    {CALL_OPENAT2, on_bypass, ""}, {SYS_io_setup, on_io_setup, ""}, {CALL_SETXATTRAT, on_bypass, ""}, {CALL_REMOVEXATTRAT, on_bypass, ""},
    {CALL_FILE_SETATTR, on_bypass, ""}, {SYS_open_by_handle_at, on_bypass, ""}, {SYS_acct, on_bypass, ""}, {SYS_swapon, on_bypass, ""},
    {SYS_chroot, on_chroot, ""}, {SYS_ioctl, on_control, "d"},
};
/* clang-format on */
#undef NOFOLLOW

bool disk_call_at(size_t i, uint32_t *number) {
    if (i >= sizeof CALLS / sizeof *CALLS) return false;
    *number = CALLS[i].number;
    return true;
}

static struct file_call call_by(const struct row *row, struct tracer *p, struct thread *t) {
    struct file_call c = {p, t, p->disk, .folder = AT_FDCWD, .path = -1, .flags = row->flags};
    for (int i = 0; row->arguments[i]; i++) {
        char kind = row->arguments[i];
        if (kind == 'd') c.folder = (int)argument(t, i);
        if (kind == 'p') c.path = i;
        if (kind == 'f') c.flags |= (int)argument(t, i);
        if (kind == 'd' || kind == 'p') c.rest = i + 1;
    }
    return c;
}

static bool call_may_change(const struct file_call *c, file_handler *handler) {
    if (handler == on_open) return call_of(c->thread) == SYS_creat || call_rest(c, 0) & (O_ACCMODE | O_CREAT | O_TRUNC);
    return handler == on_set_attribute || change_words(c, handler);
}

void on_disk_call(struct tracer *p, struct thread *t) {
    const struct row *row = CALLS, *end = CALLS + sizeof CALLS / sizeof *CALLS;
    crash_point_note_exchange(p, t);
    if (p->tear.writer == t) tear_cancel(p);
    if (t->process->has_host_readers) readers_reopen(p, t);
    while (row < end && row->number != call_of(t)) row++;
    if (row == end) return;
    struct file_call c = call_by(row, p, t);
    int64_t wall = p->clock->now + p->clock->ahead;
    p->disk->now = (struct timespec){wall / QRT_SECOND, wall % QRT_SECOND};
    uint64_t before = p->disk->ticks + p->disk->inodes.count;
    if (crash_point_before(&c, row->handle)) return;
    p->disk->changed.folder = NULL;
    int64_t result = row->handle(&c);
    if (result == AHEAD && c.climbs && call_may_change(&c, row->handle))
        result = tracer_refuse(p, "a change through .. in /proc or /sys", EACCES);
    if (result == -ENOSPC && !p->disk->full) tracer_meet(p, LIMIT_REFUSED, "more than 4 GiB of files");
    if (p->disk->changed.folder) tear_cancel(p);
    if (result >= 0 || result == AHEAD) crash_point_of_change(&c, row->handle);
    p->worked |= p->disk->ticks + p->disk->inodes.count != before;
    bool redirected = p->next == t; /* see call_borrow */
    if (result == AHEAD && c.detour && !redirected) result = call_redirect(&c, c.detour);
    free(c.detour);
    if (result != AHEAD) thread_answer(t, result);
    if (p->disk->failed.status) p->ended = p->disk->failed;
}
#endif
