/* A node gets its own copy of a host's file when it first writes that file. Descriptors that it has opened before would
 * still read the host's file. So each process opens the copy, and puts it in their place.
 *
 * A process needs a thread that is stopped at a call for that. If it has none, it has not yet learnt of the write, and catches
 * up at its next stop. Mappings, locks, other hard links, and the offset that several descriptors share cannot follow. */
#include "guest/ptrace/disk.h"

#ifdef PROGRAM_TRACING
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/text.h"

struct host_reader {
    int fd;
    struct inode *file;
};

static void meet_limit(const struct tracer *p, const struct inode *file) {
    tracer_meet(p, LIMIT_COPIED, file->parent->names.at[file->slot].text);
}

/* Adds the thread's descriptors that have the host's version of a copied file. */
static void find_readers(struct tracer *p, struct thread *t, struct buffer *out) {
    char folder[32];
    char real[DISK_PATH_MAX];
    text_format(folder, sizeof folder, "/proc/%d/fd", t->id);
    DIR *links = opendir(folder);
    for (const struct dirent *one; links && (one = readdir(links));) {
        ssize_t size = readlinkat(dirfd(links), one->d_name, real, sizeof real - 1);
        real[size < 0 ? 0 : size] = 0;
        struct host_reader r = {atoi(one->d_name), backing_has(p->disk, real) ? NULL : inode_at(p->disk, real)};
        if (r.file && inode_has_contents(r.file)) buffer_append(out, &r, sizeof r);
    }
    if (links) closedir(links);
}

static bool holds_lock(const struct thread *t, int fd) {
    char name[32];
    char info[512];
    text_format(name, sizeof name, "fdinfo/%d", fd);
    return thread_report(t->id, name, info, sizeof info) && strstr(info, "lock:");
}

/* Returns the thread's new descriptor, or minus an errno. */
static int64_t open_copy(const struct file_call *c, struct inode *file, int flags) {
    char real[DISK_PATH_MAX];
    char before[DISK_PATH_MAX];
    uint64_t at = stack_page(&c->thread->registers);
    const char *alias = backing_alias(c->disk, file, errseq_open(c->disk, file));
    inode_real(c->disk, file, real);
    const char *path = alias ? alias : real;
    size_t size = strlen(path) + 1;
    int64_t fd = -EIO;
    if (!call_lend(c, path) && thread_read(c->thread, at, before, size)) {
        thread_write(c->thread, at, path, size);
        fd = aside_call(c->thread, SYS_open, at, (uint64_t)flags, 0);
        thread_write(c->thread, at, before, size);
    }
    backing_unalias(&c->disk->backing);
    return fd;
}

static bool reopen(const struct file_call *c, struct host_reader r) {
    const struct thread *t = c->thread;
    struct opened old = call_opened(c, r.fd);
    if (old.flags & O_PATH) return true;
    bool locked = holds_lock(t, r.fd);
    int64_t fd = open_copy(c, r.file, old.flags & ~(O_DIRECT | O_NOATIME));
    if (fd < 0) return false;
    aside_call(t, SYS_lseek, (uint64_t)fd, (uint64_t)old.position, SEEK_SET);
    files_forget(t->process, (unsigned)r.fd, (unsigned)r.fd);
    aside_call(t, SYS_dup3, (uint64_t)fd, (uint64_t)r.fd, (uint64_t)(old.flags & O_CLOEXEC));
    file_close_in(t, (int)fd);
    return !locked;
}

void readers_reopen(struct tracer *p, struct thread *t) {
    scoped_buffer found = {};
    t->process->has_host_readers = false;
    find_readers(p, t, &found);
    const struct host_reader *all = (const void *)found.data;
    for (size_t i = 0; i < found.size / sizeof *all; i++) {
        bool followed = reopen(&(struct file_call){p, t, p->disk}, all[i]);
        if (!followed || all[i].file->reopened) meet_limit(p, all[i].file); /* two may have shared their offset */
        all[i].file->reopened = true;
    }
}

static bool maps_host_file(pid_t id, const struct inode *file) {
    char line[DISK_PATH_MAX];
    bool found = false;
    FILE *maps = mappings_open(id);
    while (maps && !found && fgets(line, sizeof line, maps)) {
        const char *rest = strchr(line, '/');
        found = rest && text_skip(&rest, file->host) && *rest == '\n';
    }
    if (maps) (void)fclose(maps);
    return found;
}

static bool waits_at_call(const struct thread *t) {
    return t->wait != WAIT_NONE && t->wait != WAIT_SPIN && t->wait != WAIT_VFORK && t->wait != WAIT_OTHERS;
}

int call_own(const struct file_call *c, struct inode *file) {
    struct tracer *p = c->tracer;
    struct stat host;
    if (file->own) return 0;
    int error = contents_own(c->disk, file);
    if (error) return error;
    if (!stat(file->host, &host) && host.st_nlink > 1) meet_limit(p, file);
    if (!file->open) return 0;
    for (size_t i = 0; i < p->processes.count; i++) p->processes.at[i]->has_host_readers = true;
    for (size_t i = 0; i < p->threads.count; i++) {
        struct thread *t = p->threads.at[i];
        if (thread_is_first_alive(p, i) && maps_host_file(t->id, file)) meet_limit(p, file);
        if (t->process->has_host_readers && (t == c->thread || waits_at_call(t))) readers_reopen(p, t);
    }
    return 0;
}
#endif
