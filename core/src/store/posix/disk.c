/* The POSIX disk: the files of one folder, reached through its descriptor, under an exclusive lock.
 *
 * Preallocation writes zeros (zeros.h), at once or ahead of time on a thread that touches nothing else of the disk. So
 * does the thread that writes a new file (new_file.h).
 *
 * A failed sync is never retried. After it the kernel may have dropped the dirty pages and marked them clean, so that a
 * second fdatasync would succeed without having written them ("fsyncgate", 2018); from then on every operation that
 * changes anything is refused. The next process that opens the folder does not trust such pages either: the kernel is
 * told to drop a file's clean pages before it is read, so that the data comes from the drive.
 *
 * Lack of space is reported before anything is half written: by prepare, by create with a length, and by reserve. A
 * write into blocks that were taken meets a full disk only where the file system copies on write. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/check.h"
#include "base/file.h"
#include "base/order.h"
#include "base/os/linux.h"
#include "store/disk.h"
#include "store/posix/new_file.h"
#include "store/posix/restore_deleted.h"
#include "store/posix/zeros.h"

enum {
    POSIX_BLOCK = 4096,
    POSIX_SEGMENT = 8 * 1024 * 1024,
    POSIX_FILE_MAX = 1 << 30,
    NAME_MAX_SIZE = 64,
    HANDLES = 4, /* descriptors kept open: the log's tail and its successor, a checkpoint, the root */
};

#define LOCK_NAME "lock"

struct handle {
    char name[NAME_MAX_SIZE]; /* empty: free */
    int fd;
};

struct posix {
    struct disk base;
    char *path;
    int folder, lock;
    struct posix *next; /* in `locking` */
    bool broken;        /* a sync has failed */
    bool full;          /* a fault: there is no room, whatever the file system says */
    bool no_room;       /* for the file that prepare was asked for last */
    struct handle handles[HANDLES];
    unsigned oldest; /* the handle that is given up next */
    struct zeros ahead;
    struct new_file new;
    struct restorable kept;
    bool keeps;         /* files that other programs remove are restored */
    struct buffer told; /* names of the files that a sync has restored */
};

static struct posix *posix_of(struct disk *d) {
    return (struct posix *)d;
}

static bool says_full(int number) {
    return number == ENOSPC || number == EDQUOT || number == EFBIG;
}

static qrt_status posix_fail(const struct posix *p, const char *what, const char *name, int number, struct error *e) {
    qrt_status status = says_full(number) ? QRT_EFULL : number == ENOENT ? QRT_ENOTFOUND : QRT_EIO;
    return error_set(e, status, "%s %s/%s failed: %s", what, p->path, name, strerror(number));
}

static bool is_usable(const struct posix *p, struct error *e) {
    if (p->broken)
        error_set(e, QRT_EIO,
                  "an earlier sync in %s failed, so the store writes nothing more there: unsynced data may be lost, "
                  "even if a second sync succeeds",
                  p->path);
    return !p->broken;
}

/* ---- descriptors ------------------------------------------------------------------------- */

static void handle_close(struct handle *h) {
    if (h->name[0]) close(h->fd);
    h->name[0] = 0;
}

static void handle_forget(struct posix *p, const char *name) {
    for (int i = 0; i < HANDLES; i++)
        if (strcmp(p->handles[i].name, name) == 0) handle_close(&p->handles[i]);
}

/* The store itself removes or replaces this name, so the old file must not be restored. */
static void name_changes(struct posix *p, const char *name) {
    handle_forget(p, name);
    restorable_forget(&p->kept, name);
}

static int handle_keep(struct posix *p, const char *name, int fd) {
    struct handle *h = &p->handles[p->oldest];
    p->oldest = (p->oldest + 1) % HANDLES;
    CHECK(strlen(name) < NAME_MAX_SIZE);
    handle_close(h);
    strcpy(h->name, name);
    h->fd = fd;
    return fd;
}

/* ---- the lock ---------------------------------------------------------------------------- */

/* A forked child closes its copies of the locks. Otherwise a killed node could not restart until its children end. */
static struct posix *locking;
static pthread_mutex_t locking_mutex = PTHREAD_MUTEX_INITIALIZER;

static void locking_enter(void) {
    pthread_mutex_lock(&locking_mutex);
}

static void locking_leave(void) {
    pthread_mutex_unlock(&locking_mutex);
}

static void locking_close_in_child(void) {
    for (; locking; locking = locking->next) {
        close(locking->folder);
        close(locking->lock);
        locking->folder = locking->lock = -1;
    }
    locking_leave();
}

static void locking_watch_forks(void) {
    pthread_atfork(locking_enter, locking_leave, locking_close_in_child);
}

static void locking_add(struct posix *p) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, locking_watch_forks);
    locking_enter();
    p->next = locking;
    locking = p;
    locking_leave();
}

static void locking_remove(const struct posix *p) {
    locking_enter();
    struct posix **at = &locking;
    while (*at && *at != p) at = &(*at)->next;
    if (*at) *at = p->next;
    locking_leave();
}

/* Unlocks explicitly, because a new child may not have closed its copy yet. */
static void unlock(int fd) {
    if (fd < 0) return;
    flock(fd, LOCK_UN);
    close(fd);
}

static qrt_status lock_taken(const struct posix *p, struct error *e) {
    return error_set(
        e, QRT_EBUSY,
        "the data directory %s is in use by another node or process; stop that one first, or use a different directory",
        p->path);
}

/* The folder itself is locked, because users have taken a file named "lock" for stale and removed it while its node
 * ran. The file is locked too, for the release that checks only the file, and for file systems that cannot lock
 * folders. */
static qrt_status posix_lock(struct posix *p, struct error *e) {
    if (flock(p->folder, LOCK_EX | LOCK_NB) && errno == EWOULDBLOCK) return lock_taken(p, e);
    p->lock = file_open_in(p->folder, LOCK_NAME, O_RDWR | O_CREAT);
    if (p->lock < 0) return posix_fail(p, "opening", LOCK_NAME, errno, e);
    if (flock(p->lock, LOCK_EX | LOCK_NB) == 0) return QRT_OK;
    return errno == EWOULDBLOCK ? lock_taken(p, e) : posix_fail(p, "locking", LOCK_NAME, errno, e);
}

/* ---- files that other programs remove ---------------------------------------------------- */

/* Recreates the folder if it was removed with all its files. If another process has locked the new folder, we must not
 * write into it. */
static bool folder_there(struct posix *p) {
    struct stat about;
    if (fstat(p->folder, &about) || about.st_nlink) return true;
    char *slash = strrchr(p->path, '/');
    if (slash) *slash = 0;
    if (slash && *p->path) (void)!mkdir(p->path, 0700);
    if (slash) *slash = '/';
    int new = mkdir(p->path, 0700) && errno != EEXIST ? -1 : file_open_in(AT_FDCWD, p->path, O_RDONLY | O_DIRECTORY);
    bool there = new >= 0 && dup3(new, p->folder, O_CLOEXEC) >= 0; /* a background thread may be using it */
    if (new >= 0) close(new);
    if (!there) return false;
    unlock(p->lock);
    p->lock = -1;
    qrt_status status = posix_lock(p, NULL);
    p->broken = p->broken || status == QRT_EBUSY;
    return !status;
}

/* Restores all protected files. Returns 0, or errno. */
static int posix_restore_deleted(struct posix *p) {
    size_t first = p->told.size;
    int number = restorable_restore(&p->kept, p->folder, &p->told);
    for (size_t at = first; at < p->told.size; at += strlen((char *)p->told.data + at) + 1)
        handle_forget(p, (char *)p->told.data + at);
    return number;
}

/* A descriptor for writing, kept for the next time; -1 with errno. */
static int handle_get(struct posix *p, const char *name) {
    for (int i = 0; i < HANDLES; i++)
        if (strcmp(p->handles[i].name, name) == 0) return p->handles[i].fd;
    if (p->keeps && !folder_there(p)) return -1;
    if (p->keeps) posix_restore_deleted(p); /* else we could open a file that replaced ours */
    int fd = file_open_in(p->folder, name, O_RDWR);
    return fd < 0 ? fd : handle_keep(p, name, fd);
}

/* ---- operations -------------------------------------------------------------------------- */

struct listing {
    char name[NAME_MAX_SIZE];
    uint64_t size;
};

static int listing_compare(const void *a, const void *b) {
    return strcmp(((const struct listing *)a)->name, ((const struct listing *)b)->name);
}

static qrt_status posix_list(struct disk *d, disk_list_fn *each, void *context, struct error *e) {
    struct posix *p = posix_of(d);
    int fd = file_open_in(p->folder, ".", O_RDONLY | O_DIRECTORY);
    DIR *stream = fd < 0 ? NULL : fdopendir(fd);
    if (!stream) {
        int number = errno;
        if (fd >= 0) close(fd);
        return posix_fail(p, "listing", "", number, e);
    }
    scoped_array ARRAY(struct listing) found = {};
    for (struct dirent *entry; (entry = readdir(stream));) {
        struct stat about;
        if (strlen(entry->d_name) >= NAME_MAX_SIZE || strcmp(entry->d_name, LOCK_NAME) == 0) continue;
        if (fstatat(fd, entry->d_name, &about, AT_SYMLINK_NOFOLLOW) || !S_ISREG(about.st_mode)) continue;
        struct listing *file = array_add(&found);
        strcpy(file->name, entry->d_name);
        file->size = (uint64_t)about.st_size;
    }
    closedir(stream);
    sort_stable(found.at, found.count, sizeof *found.at, listing_compare);
    for (size_t i = 0; i < found.count; i++) each(context, found.at[i].name, found.at[i].size);
    return QRT_OK;
}

/* Opens the prepared file, or returns -1. A prepared file of another length is abandoned. */
static int posix_prepared(struct posix *p, const char *name, uint64_t preallocate) {
    if (!zeros_under_way(&p->ahead, name)) return -1;
    if (p->ahead.size == preallocate && zeros_take(&p->ahead)) return file_open_in(p->folder, name, O_RDWR);
    zeros_abandon(&p->ahead);
    return -1;
}

static qrt_status posix_create(struct disk *d, const char *name, uint64_t preallocate, struct error *e) {
    struct posix *p = posix_of(d);
    if (!is_usable(p, e)) return QRT_EIO;
    name_changes(p, name);
    int fd = posix_prepared(p, name, preallocate);
    bool whole = fd >= 0;
    if (!whole) fd = file_open_in(p->folder, name, O_RDWR | O_CREAT | O_TRUNC);
    if (fd < 0) return posix_fail(p, "creating", name, errno, e);
    handle_keep(p, name, fd);
    if (whole || !preallocate) return QRT_OK;
    if (p->full) return posix_fail(p, "preallocating", name, ENOSPC, e);
    if (zeros_write(fd, preallocate)) return QRT_OK;
    int number = errno;
    if (ftruncate(fd, 0)) number = errno; /* frees the blocks that it got */
    return posix_fail(p, "preallocating", name, number, e);
}

static void posix_prepare(struct disk *d, const char *name, uint64_t preallocate) {
    struct posix *p = posix_of(d);
    if (p->broken || p->ahead.begun) return;
    p->no_room = p->full;
    if (p->full) return;
    int fd = file_open_in(p->folder, name, O_RDWR | O_CREAT | O_TRUNC);
    if (fd >= 0)
        zeros_begin(&p->ahead, fd, name, preallocate);
    else
        p->no_room = says_full(errno);
}

static enum disk_room posix_room(struct disk *d, const char *name, uint64_t preallocate) {
    struct posix *p = posix_of(d);
    if (!zeros_under_way(&p->ahead, name)) return p->no_room ? DISK_ROOM_NONE : DISK_ROOM_UNKNOWN;
    if (p->ahead.size != preallocate || !zeros_ended(&p->ahead)) return DISK_ROOM_UNKNOWN;
    if (p->ahead.whole) return DISK_ROOM_THERE;
    if (!says_full(p->ahead.number)) return DISK_ROOM_UNKNOWN; /* create will say what is wrong */
    (void)zeros_take(&p->ahead);
    p->no_room = true;
    return DISK_ROOM_NONE;
}

/* Allocates blocks beyond the end of the file. Writes zeros if the file system does not support that. */
static bool take_blocks(int fd, uint64_t size) {
    struct stat about;
    int failed;
    do failed = fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, (off_t)size);
    while (failed && errno == EINTR);
    if (!failed) return true;
    if ((errno != EOPNOTSUPP && errno != ENOSYS && errno != EINVAL) || fstat(fd, &about)) return false;
    uint64_t have = (uint64_t)about.st_size;
    if (have >= size) return true;
    uint8_t *zeros = mem_zero(1, size - have);
    bool written = file_write_at(fd, zeros, size - have, have);
    int number = errno;
    free(zeros);
    errno = number;
    return written;
}

static qrt_status posix_reserve(struct disk *d, const char *name, uint64_t size, struct error *e) {
    struct posix *p = posix_of(d);
    struct stat about;
    if (!is_usable(p, e)) return QRT_EIO;
    int fd = handle_get(p, name);
    if (fd < 0 || fstat(fd, &about)) return posix_fail(p, "allocating space for", name, errno, e);
    if ((uint64_t)about.st_size >= size) return QRT_OK;
    if (p->full) return posix_fail(p, "allocating space for", name, ENOSPC, e);
    return take_blocks(fd, size) ? QRT_OK : posix_fail(p, "allocating space for", name, errno, e);
}

static void posix_fill(struct disk *d, bool full) {
    struct posix *p = posix_of(d);
    p->full = p->no_room = full;
    if (full) zeros_abandon(&p->ahead);
}

/* ---- a whole new file, on a thread ---- */

static qrt_status posix_save(struct disk *d, const struct disk_file *file, struct error *e) {
    struct posix *p = posix_of(d);
    if (!is_usable(p, e)) return QRT_EIO;
    if (p->full) return posix_fail(p, "allocating space for", file->made, ENOSPC, e);
    name_changes(p, file->made);
    name_changes(p, file->name);
    if (file->gone) name_changes(p, file->gone);
    new_file_begin(&p->new, p->folder, file);
    return QRT_OK;
}

static bool posix_saved(struct disk *d) {
    return new_file_ended(&posix_of(d)->new);
}

static qrt_status posix_save_end(struct disk *d, bool wanted, struct error *e) {
    struct posix *p = posix_of(d);
    struct new_file *n = &p->new;
    if (wanted)
        new_file_take(n);
    else
        new_file_abandon(n);
    p->broken = p->broken || n->sync_failed;
    return n->failed ? posix_fail(p, n->failed, n->made, n->number, e) : QRT_OK;
}

/* ---- operations, continued ---- */

static qrt_status posix_read(struct disk *d, const char *name, struct buffer *out, struct error *e) {
    struct posix *p = posix_of(d);
    struct stat about;
    int fd = file_open_in(p->folder, name, O_RDONLY);
    if (fd < 0) return posix_fail(p, "opening", name, errno, e);
    qrt_status status = QRT_OK;
    posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* drops cached pages, if the file system has any */
    if (fstat(fd, &about)) {
        status = posix_fail(p, "reading", name, errno, e);
    } else if (!S_ISREG(about.st_mode) || about.st_size > POSIX_FILE_MAX) {
        status = error_set(e, QRT_ECORRUPT, "%s/%s is not a file of a store", p->path, name);
    }
    size_t size = status ? 0 : (size_t)about.st_size, done = 0;
    uint8_t *to = buffer_extend(out, size);
    while (!status && done < size) {
        ssize_t n = pread(fd, to + done, size - done, (off_t)done);
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) status = posix_fail(p, "reading", name, errno, e);
        if (n == 0) break; /* it shrank meanwhile */
        if (n > 0) done += (size_t)n;
    }
    out->size -= size - done;
    close(fd);
    return status;
}

static qrt_status posix_write(struct disk *d, const char *name, uint64_t offset, struct bytes data, struct error *e) {
    struct posix *p = posix_of(d);
    if (!is_usable(p, e)) return QRT_EIO;
    int fd = handle_get(p, name);
    if (fd < 0 || !file_write_at(fd, data.data, data.size, offset)) return posix_fail(p, "writing", name, errno, e);
    return QRT_OK;
}

static qrt_status gone_for_good(const struct posix *p, const char *name, struct error *e) {
    return error_set(e, QRT_EIO, "%s/%s was removed while its node runs, and cannot be created again: %s", p->path,
                     name, strerror(errno));
}

#define RESTORE_TRIES 10

/* A sync of a deleted file makes nothing durable, so the file is restored. */
static qrt_status posix_find(struct posix *p, const char *name, int fd, struct error *e) {
    if (!p->keeps || !file_was_deleted(p->folder, name, fd)) return QRT_OK;
    int new, tries = RESTORE_TRIES; /* the other program may still be removing, and take the new file too */
    do new = folder_there(p) ? file_restore(p->folder, name, fd) : -1;
    while (new < 0 && errno == ENOENT && --tries);
    if (new < 0) {
        p->broken = true;
        return gone_for_good(p, name, e);
    }
    name_changes(p, name);
    handle_keep(p, name, new);
    names_add(&p->told, name);
    posix_restore_deleted(p);
    return QRT_OK;
}

static qrt_status posix_keep(struct disk *d, const struct buffer *names, struct buffer *told, struct error *e) {
    struct posix *p = posix_of(d);
    if (!is_usable(p, e)) return QRT_EIO;
    p->keeps = true;
    if (!folder_there(p)) return gone_for_good(p, "", e);
    errno = posix_restore_deleted(p);
    if (errno) return gone_for_good(p, "", e);
    for (const char *name = NULL; (name = names_next(names, name));) restorable_add(&p->kept, p->folder, name);
    buffer_append(told, p->told.data, p->told.size);
    buffer_clear(&p->told);
    return QRT_OK;
}

static qrt_status posix_sync(struct disk *d, const char *name, struct error *e) {
    struct posix *p = posix_of(d);
    if (!is_usable(p, e)) return QRT_EIO;
    int fd = handle_get(p, name);
    if (fd >= 0 && fdatasync(fd) == 0) return posix_find(p, name, fd, e);
    p->broken = true; /* EINTR too: it says nothing about what was written */
    return posix_fail(p, "syncing", name, errno, e);
}

static qrt_status posix_rename(struct disk *d, const char *from, const char *to, struct error *e) {
    struct posix *p = posix_of(d);
    if (!is_usable(p, e)) return QRT_EIO;
    name_changes(p, to);
    restorable_forget(&p->kept, from);
    if (renameat(p->folder, from, p->folder, to)) return posix_fail(p, "renaming", from, errno, e);
    for (int i = 0; i < HANDLES; i++)
        if (strcmp(p->handles[i].name, from) == 0) strcpy(p->handles[i].name, to);
    return QRT_OK;
}

static qrt_status posix_remove(struct disk *d, const char *name, struct error *e) {
    struct posix *p = posix_of(d);
    if (!is_usable(p, e)) return QRT_EIO;
    name_changes(p, name);
    if (zeros_under_way(&p->ahead, name)) zeros_abandon(&p->ahead);
    if (unlinkat(p->folder, name, 0)) return posix_fail(p, "removing", name, errno, e);
    return QRT_OK;
}

static qrt_status posix_sync_folder(struct disk *d, struct error *e) {
    struct posix *p = posix_of(d);
    if (!is_usable(p, e)) return QRT_EIO;
    if (fsync(p->folder) == 0) return QRT_OK;
    p->broken = true;
    return posix_fail(p, "syncing", "", errno, e);
}

static void posix_free(struct disk *d) {
    struct posix *p = posix_of(d);
    zeros_abandon(&p->ahead);
    new_file_abandon(&p->new);
    restorable_free(&p->kept);
    buffer_free(&p->told);
    for (int i = 0; i < HANDLES; i++) handle_close(&p->handles[i]);
    locking_remove(p);
    unlock(p->lock);
    unlock(p->folder);
    free(p->path);
    free(p);
}

static const struct disk_class posix_class = {
    .list = posix_list,
    .create = posix_create,
    .prepare = posix_prepare,
    .room = posix_room,
    .reserve = posix_reserve,
    .fill = posix_fill,
    .save = posix_save,
    .saved = posix_saved,
    .save_end = posix_save_end,
    .read = posix_read,
    .write = posix_write,
    .sync = posix_sync,
    .rename = posix_rename,
    .remove = posix_remove,
    .sync_folder = posix_sync_folder,
    .keep = posix_keep,
    .clone = NULL, /* a real folder cannot be cloned */
    .free = posix_free,
};

static qrt_status posix_open(struct posix *p, struct error *e) {
    if (!folder_create(p->path))
        return error_set(e, QRT_EIO, "creating the data directory %s failed: %s", p->path, strerror(errno));
    p->folder = file_open_in(AT_FDCWD, p->path, O_RDONLY | O_DIRECTORY);
    if (p->folder < 0)
        return error_set(e, QRT_EIO, "opening the data directory %s failed: %s", p->path, strerror(errno));
    return posix_lock(p, e);
}

static struct posix *posix_new(const char *folder) {
    struct posix *p = mem_zero(1, sizeof *p);
    p->base = (struct disk){.class = &posix_class, .block = POSIX_BLOCK, .segment = POSIX_SEGMENT};
    p->path = mem_string(folder);
    p->folder = p->lock = -1;
    return p;
}

struct disk *disk_posix_new(const char *folder, struct error *e) {
    struct posix *p = posix_new(folder);
    locking_add(p);
    if (posix_open(p, e) == QRT_OK) return &p->base;
    posix_free(&p->base);
    return NULL;
}

struct disk *disk_posix_reader(const char *folder) {
    struct posix *p = posix_new(folder);
    p->broken = true; /* so every change is refused */
    p->folder = file_open_in(AT_FDCWD, folder, O_RDONLY | O_DIRECTORY);
    if (p->folder >= 0) return &p->base;
    posix_free(&p->base);
    return NULL;
}
