/* What the paths and descriptors of a program mean on its disk, and how a call gets the real path. */
#include "guest/ptrace/disk.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/text.h"

#define RED_ZONE 128     /* bytes below the stack pointer that a function may use */
#define TEXT_PART 256    /* divides a page, so no read crosses the end of the program's memory */
#define PROC_LINKS_MAX 8 /* in one path */

/* ---- memory ---- */

int64_t call_text(const struct file_call *c, int which, char text[DISK_PATH_MAX]) {
    uint64_t at = argument(c->thread, which);
    for (size_t done = 0, part; done < DISK_PATH_MAX; done += part) {
        part = TEXT_PART - (at + done) % TEXT_PART;
        if (part > DISK_PATH_MAX - done) part = DISK_PATH_MAX - done;
        if (!thread_read(c->thread, at + done, text + done, part)) return -EFAULT;
        if (memchr(text + done, 0, part)) return 0;
    }
    return -ENAMETOOLONG;
}

int64_t call_give(const struct file_call *c, uint64_t at, const void *data, size_t size) {
    struct iovec ours = {(void *)data, size}, theirs = {(void *)at, size};
    return process_vm_writev(c->thread->id, &ours, 1, &theirs, 1, 0) == (ssize_t)size ? 0 : -EFAULT;
}

/* ---- descriptors ---- */

static struct inode *inode_linked(struct node_disk *d, const char *link, char real[DISK_PATH_MAX]) {
    ssize_t size = readlink(link, real, DISK_PATH_MAX - 1);
    real[size < 0 ? 0 : size] = 0;
    return inode_at(d, real);
}

static struct inode *inode_opened(const struct file_call *c, int fd, char real[DISK_PATH_MAX]) {
    char link[64];
    if (fd == AT_FDCWD)
        text_format(link, sizeof link, "/proc/%d/cwd", c->thread->id);
    else
        text_format(link, sizeof link, "/proc/%d/fd/%d", c->thread->id, fd);
    struct inode *inode = inode_linked(c->disk, link, real);
    struct stat s;
    if (inode && inode->gone && !stat(link, &s)) inode->size = s.st_size; /* only its descriptors still reach it */
    return inode;
}

struct inode *call_inode(const struct file_call *c, int fd) {
    char real[DISK_PATH_MAX];
    return inode_opened(c, fd, real);
}

struct opening thread_opening(struct node_disk *d, const struct thread *t, int fd) {
    char link[64], real[DISK_PATH_MAX];
    text_format(link, sizeof link, "/proc/%d/fd/%d", t->id, fd);
    return inode_linked(d, link, real) ? backing_opening(d, real) : (struct opening){0};
}

bool call_is_in_proc(const struct file_call *c) {
    char real[DISK_PATH_MAX];
    return !inode_opened(c, c->folder, real) && !strcmp(real, "/proc");
}

struct opened call_opened(const struct file_call *c, int fd) {
    char name[32], text[128], *flags;
    text_format(name, sizeof name, "fdinfo/%d", fd);
    if (!thread_report(c->thread->id, name, text, sizeof text) || !(flags = strstr(text, "flags:")))
        return (struct opened){0, O_PATH};
    return (struct opened){atoll(text + strlen("pos:")), (int)strtol(flags + strlen("flags:"), NULL, 8)};
}

/* ---- users ---- */

/* The last of a thread's four ids is the one for files. */
struct caller call_caller(const struct file_call *c) {
    struct caller who = {geteuid(), getegid(), 022};
    char status[512];
    thread_report(c->thread->id, "status", status, sizeof status);
    const char *mask = strstr(status, "\nUmask:"), *ids = strstr(status, "\nUid:");
    if (mask) sscanf(mask, " Umask: %o", &who.mask);
    if (ids) sscanf(ids, " Uid: %*u %*u %*u %u Gid: %*u %*u %*u %u", &who.user, &who.group);
    return who;
}

int call_make(const struct file_call *c, struct place *at, mode_t mode, const char *target) {
    struct caller who = call_caller(c);
    int error = names_make(c->disk, at, target ? mode : mode & ~who.mask, target);
    if (error) return error;
    at->inode->user = who.user;
    at->inode->group = at->folder->mode & S_ISGID ? at->folder->group : who.group;
    if (S_ISDIR(mode)) at->inode->mode |= at->folder->mode & S_ISGID;
    return 0;
}

int call_lend(const struct file_call *c, const char *real) {
    const char *own = c->disk->backing.path, *rest = real;
    if (geteuid() || !own || !text_skip(&rest, own) || *rest != '/') return 0;
    return backing_lend(c->disk, real, call_caller(c).user);
}

/* ---- paths ---- */

/* Skips "ID/", which may be invented or real, and returns the real id. 0: the path begins otherwise. */
static pid_t skip_id(const struct file_call *c, const char **path) {
    char *end;
    if (text_skip(path, "self/") || text_skip(path, "thread-self/")) return c->thread->id;
    pid_t id = (pid_t)strtol(*path, &end, 10);
    *path = end + 1;
    return *end == '/' ? id_real(c->tracer, id) : 0;
}

/* The same for /proc/ID/ and /proc/ID/task/ID/. */
static pid_t skip_process(const struct file_call *c, const char **path) {
    pid_t id = text_skip(path, "/proc/") ? skip_id(c, path) : 0;
    return id && text_skip(path, "task/") ? skip_id(c, path) : id;
}

/* Skips a link of /proc that leads back to the disk, such as /proc/self/fd/3, and returns its file. */
static struct inode *skip_link(struct file_call *c, const char **path) {
    char link[64], real[DISK_PATH_MAX];
    if (!(c->about = skip_process(c, path))) return NULL;
    const char *name = *path;
    if (!text_skip(path, "fd/")) text_skip(path, "map_files/");
    *path += strcspn(*path, "/");
    text_format(link, sizeof link, "/proc/%d/%.*s", c->about, (int)(*path - name), name);
    return inode_linked(c->disk, link, real);
}

/* The kernel finds the file without a name of the disk. */
static int64_t place_of(struct inode *inode, struct place *out) {
    out->folder = out->inode = inode;
    *out->name = *out->outside = 0;
    out->slash = out->as_on_host = false;
    return inode ? 0 : AHEAD;
}

static void note_detour(struct file_call *c, const char *outside) {
    struct buffer real = {0};
    ids_real_path(c->tracer, outside, &real);
    free(c->detour);
    c->detour = buffer_text(&real);
}

static int64_t resolve(struct file_call *c, char path[DISK_PATH_MAX], bool follow, struct place *out) {
    char start[DISK_PATH_MAX];
    bool relative = *path && *path != '/';
    struct inode *from = relative ? inode_opened(c, c->folder, start) : NULL;
    bool starts_on_host = !relative || (from && from->host && !strcmp(start, from->host));
    if (relative && !from) { /* it starts in /proc or /sys, or at no folder */
        if (*start != '/') return place_of(NULL, out);
        text_format(start + strlen(start), sizeof start - strlen(start), "/%s", path);
        strcpy(path, start);
    }
    for (int links = 0; links < PROC_LINKS_MAX; links++) {
        int error = overlay_find(c->disk, from, path, follow, out);
        out->as_on_host &= starts_on_host && !links;
        if (error || !*out->outside) return error;
        if (!out->as_on_host) note_detour(c, out->outside);
        const char *rest = out->outside;
        from = skip_link(c, &rest);
        c->climbs = !from && strstr(out->outside, "/..");
        if (!from || (!*rest && !follow)) return AHEAD;
        if (!*rest) return place_of(from, out);
        text_format(path, DISK_PATH_MAX, ".%s", rest);
    }
    return -ELOOP;
}

int64_t call_place(struct file_call *c, bool follow, struct place *out) {
    char path[DISK_PATH_MAX];
    int64_t error = call_text(c, c->path, path);
    return error ? error : resolve(c, path, follow, out);
}

int64_t call_file(struct file_call *c, struct place *out) {
    char path[DISK_PATH_MAX] = "";
    bool may_be_empty = c->path < 0 || c->flags & AT_EMPTY_PATH;
    int64_t error = c->path < 0 || (may_be_empty && !argument(c->thread, c->path)) ? 0 : call_text(c, c->path, path);
    if (error) return error;
    if (!*path && may_be_empty) return place_of(call_inode(c, c->folder), out);
    bool follow = !(c->flags & AT_SYMLINK_NOFOLLOW) || (*path && path[strlen(path) - 1] == '/');
    if ((error = resolve(c, path, follow, out))) return error;
    return !out->inode ? -ENOENT : out->slash && !S_ISDIR(out->inode->mode) ? -ENOTDIR : 0;
}

int disk_socket_path(struct tracer *p, struct thread *t, const char *path, bool binds, char real[DISK_PATH_MAX]) {
    struct file_call c = {p, t, p->disk, .folder = AT_FDCWD};
    struct place at;
    text_format(real, DISK_PATH_MAX, "%s", path);
    int64_t error = resolve(&c, real, !binds, &at);
    free(c.detour);
    if (!error && binds) error = at.inode ? -EADDRINUSE : call_make(&c, &at, S_IFSOCK | ACCESSPERMS, NULL);
    if (error) return error == AHEAD ? -EACCES : (int)error;
    if (!at.inode) return -ENOENT;
    if (!at.inode->own || !S_ISSOCK(at.inode->mode)) return -ECONNREFUSED;
    inode_real(p->disk, at.inode, real);
    return 0;
}

/* ---- another path ---- */

static int64_t give_back(struct tracer *p, struct thread *t, int64_t result) {
    thread_write(t, p->lent_at, p->lent.data, p->lent.size);
    return result;
}

/* The room is below the thread's stack. A small stack, as in Go, may have other data there. So the thread runs next, and
 * the bytes are put back. */
uint64_t call_borrow(const struct file_call *c, size_t size) {
    struct tracer *p = c->tracer;
    struct thread *t = c->thread;
    buffer_clear(&p->lent);
    buffer_extend(&p->lent, size);
    p->lent_at = t->registers.rsp - RED_ZONE - size;
    if (!thread_read(t, p->lent_at, p->lent.data, size)) {
        p->lent_at = stack_page(&t->registers);
        if (size > DISK_PATH_MAX || !thread_read(t, p->lent_at, p->lent.data, size)) return 0;
    }
    ahead_then(t, give_back);
    p->next = t;
    return p->lent_at;
}

int64_t call_redirect(const struct file_call *c, const char *real) {
    if (call_lend(c, real)) return -EIO;
    uint64_t at = call_borrow(c, strlen(real) + 1);
    ahead_argument(c->thread, c->path, at);
    return call_give(c, at, real, strlen(real) + 1) ? -ENOMEM : AHEAD;
}

int64_t call_go_to(const struct file_call *c, const struct place *at) {
    char real[DISK_PATH_MAX];
    if (at->inode->gone || (at->as_on_host && !at->inode->own)) return AHEAD;
    inode_real(c->disk, at->inode, real);
    return call_redirect(c, real);
}
#endif
