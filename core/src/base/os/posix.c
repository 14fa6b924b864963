/* The part of os.h that is the same on Linux and macOS. */
#include "base/os/posix.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <limits.h>
#include <locale.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#ifdef __APPLE__
#include <xlocale.h>
#endif

#include "base/memory.h"

#define SYMBOLIC_LINKS_MAX 40 /* in a row, as on Linux */

/* ---- files and folders ---- */

static bool describe(const struct stat *s, struct os_about *about) {
    mode_t m = s->st_mode;
    about->kind = S_ISREG(m)    ? OS_FILE
                  : S_ISDIR(m)  ? OS_FOLDER
                  : S_ISFIFO(m) ? OS_PIPE
                  : S_ISSOCK(m) ? OS_SOCKET
                                : OS_DEVICE;
    about->size = (uint64_t)s->st_size;
    return true;
}

bool os_about(const char *path, struct os_about *about) {
    struct stat s;
    return !stat(path, &s) && describe(&s, about);
}

bool os_about_open(int fd, struct os_about *about) {
    struct stat s;
    return !fstat(fd, &s) && describe(&s, about);
}

bool os_may(const char *path, unsigned rights) {
    _Static_assert(OS_MAY_READ == R_OK && OS_MAY_WRITE == W_OK && OS_MAY_RUN == X_OK, "the rights are those of access");
    return !access(path, (int)rights);
}

bool os_is_exposed(const char *path) {
    struct stat s;
    return !stat(path, &s) && s.st_mode & (s.st_uid ? 077 : 037);
}

int os_open(const char *path, enum os_use use, enum os_access access) {
    static const int flags[] = {[OS_READ] = O_RDONLY | O_NONBLOCK,
                                [OS_UPDATE] = O_RDWR,
                                [OS_CREATE] = O_RDWR | O_CREAT | O_EXCL,
                                [OS_REPLACE] = O_WRONLY | O_CREAT | O_TRUNC,
                                [OS_APPEND] = O_WRONLY | O_CREAT | O_APPEND};
    int fd;
    do fd = open(path, flags[use] | O_CLOEXEC, access & 0666);
    while (fd < 0 && errno == EINTR);
    return fd;
}

bool os_close(int fd) {
    return !close(fd);
}

int64_t os_read(int fd, void *data, size_t size) {
    ssize_t n;
    do n = read(fd, data, size);
    while (n < 0 && errno == EINTR);
    return n;
}

int64_t os_write(int fd, const void *data, size_t size) {
    ssize_t n;
    do n = write(fd, data, size);
    while (n < 0 && errno == EINTR);
    return n;
}

int64_t os_write_at(int fd, const void *data, size_t size, uint64_t offset) {
    ssize_t n;
    do n = pwrite(fd, data, size, (off_t)offset);
    while (n < 0 && errno == EINTR);
    return n;
}

bool os_resize(int fd, uint64_t size) {
    return !ftruncate(fd, (off_t)size);
}

void os_lock_file(int fd, unsigned milliseconds) {
    while (flock(fd, LOCK_EX | LOCK_NB) && errno == EWOULDBLOCK && milliseconds--)
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

bool os_remove(const char *path) {
    return !unlink(path);
}

bool os_rename(const char *from, const char *to) {
    return !rename(from, to);
}

/* NULL for Linux's links to open descriptors: after a rename, the descriptor would still have the earlier file. */
static char *link_follow(const char *path, const struct stat *about) {
    struct stat descriptors;
    char text[PATH_MAX];
    if (!stat("/proc/self/fd", &descriptors) && descriptors.st_dev == about->st_dev) return NULL;
    ssize_t size = readlink(path, text, sizeof text);
    if (size <= 0 || size == sizeof text) return NULL;
    const char *slash = *text == '/' ? NULL : strrchr(path, '/');
    return mem_format("%.*s%.*s", slash ? (int)(slash + 1 - path) : 0, path, (int)size, text);
}

char *os_rename_target(const char *path) {
    struct stat s;
    bool replaceable = stat(path, &s) ? errno == ENOENT : S_ISREG(s.st_mode) && s.st_nlink == 1;
    char *target = replaceable ? mem_string(path) : NULL;
    for (int links = 0; target && !lstat(target, &s) && S_ISLNK(s.st_mode); links++) {
        char *next = links < SYMBOLIC_LINKS_MAX ? link_follow(target, &s) : NULL;
        free(target);
        target = next;
    }
    return target;
}

void os_streams_binary(void) {}

bool os_folder_make(const char *path, enum os_access access) {
    if (!mkdir(path, (mode_t)access)) return true;
    if (errno == EISDIR) errno = EEXIST; /* macOS says this for / */
    return false;
}

bool os_folder_remove(const char *path) {
    return !rmdir(path);
}

bool os_folder_list(const char *path, void (*each)(void *context, const char *name), void *context) {
    DIR *folder = opendir(path);
    if (!folder) return false;
    for (struct dirent *entry; (entry = readdir(folder));) each(context, entry->d_name);
    closedir(folder);
    return true;
}

bool os_folder_current(char *path, size_t size) {
    return getcwd(path, size);
}

char *os_folder_of(const char *path) {
    char *real = realpath(path, NULL), *slash = real ? strrchr(real, '/') : NULL;
    if (slash) *slash = 0;
    return real;
}

bool os_is_absolute(const char *path) {
    return *path == '/';
}

/* ---- mappings ----
 *
 * A store into a page that the disk cannot take raises SIGBUS, which normally ends the process. Preallocating the file
 * does not help: copy-on-write file systems (btrfs, ZFS, XFS after a `cp`) need a new block for each page that is
 * rewritten. So SIGBUS is handled while a mapping is open. Any other SIGBUS goes to the previous handler.
 *
 * The signal handler walks the list of mappings while other threads change it. So list nodes are never removed, only
 * reused. */

struct mapping {
    _Atomic(uint8_t *) bytes; /* NULL: not in use */
    size_t size;
    int fd;
    atomic_bool failed;
    struct mapping *next;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* serialises open and close */
static _Atomic(struct mapping *) mappings;
static unsigned open_count;
static struct sigaction bus_before;
static size_t page_size;

static bool replace(struct mapping *m, size_t offset) {
    atomic_store(&m->failed, true);
    return page_detach(atomic_load(&m->bytes) + offset, page_size, m->fd, offset);
}

static bool is_ours(const siginfo_t *info) {
    uintptr_t at = (uintptr_t)info->si_addr;
    for (struct mapping *m = info->si_code > 0 ? atomic_load(&mappings) : NULL; m; m = m->next) {
        uintptr_t first = (uintptr_t)atomic_load(&m->bytes);
        if (first && at >= first && at - first < m->size) return replace(m, (at - first) / page_size * page_size);
    }
    return false;
}

static void on_bus(int number, siginfo_t *info, void *context) {
    int kept = errno;
    if (is_ours(info)) {
        errno = kept;
    } else if (bus_before.sa_flags & SA_SIGINFO) {
        bus_before.sa_sigaction(number, info, context);
    } else if (bus_before.sa_handler != SIG_DFL && bus_before.sa_handler != SIG_IGN) {
        bus_before.sa_handler(number);
    } else if (bus_before.sa_handler == SIG_DFL || info->si_code > 0) {
        /* Restore the previous disposition. The store then faults again, or the signal is raised again. */
        sigaction(SIGBUS, &bus_before, NULL);
        if (info->si_code <= 0) raise(number);
    }
}

static void watch(void) {
    struct sigaction ours = {.sa_flags = SA_SIGINFO | SA_ONSTACK, .sa_sigaction = on_bus};
    if (open_count++) return;
    page_size = (size_t)sysconf(_SC_PAGESIZE);
    sigemptyset(&ours.sa_mask);
    sigaction(SIGBUS, &ours, &bus_before);
}

/* If another handler has replaced ours, it stays installed. */
static void unwatch(void) {
    struct sigaction now;
    if (--open_count || sigaction(SIGBUS, NULL, &now)) return;
    if (now.sa_flags & SA_SIGINFO && now.sa_sigaction == on_bus) sigaction(SIGBUS, &bus_before, NULL);
}

static struct mapping *unused(void) {
    struct mapping *m = atomic_load(&mappings);
    while (m && atomic_load(&m->bytes)) m = m->next;
    if (m) return m;
    m = mem_zero(1, sizeof *m);
    m->next = atomic_load(&mappings);
    atomic_store(&mappings, m);
    return m;
}

struct mapping *mapping_open(int fd, size_t size) {
    void *bytes = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (bytes == MAP_FAILED) return NULL;
    pthread_mutex_lock(&mutex);
    watch();
    struct mapping *m = unused();
    m->size = size;
    m->fd = fd;
    atomic_store(&m->failed, false);
    atomic_store(&m->bytes, bytes);
    pthread_mutex_unlock(&mutex);
    return m;
}

void mapping_close(struct mapping **m) {
    if (!*m) return;
    pthread_mutex_lock(&mutex);
    munmap(atomic_exchange(&(*m)->bytes, NULL), (*m)->size);
    unwatch();
    pthread_mutex_unlock(&mutex);
    *m = NULL;
}

uint8_t *mapping_bytes(const struct mapping *m) {
    return atomic_load_explicit(&m->bytes, memory_order_relaxed);
}

bool mapping_failed(const struct mapping *m) {
    return atomic_load_explicit(&m->failed, memory_order_relaxed);
}

/* ---- memory ---- */

void *os_aligned(size_t alignment, size_t size) {
    void *p;
    return (errno = posix_memalign(&p, alignment, size)) ? NULL : p;
}

void os_aligned_free(void *p) {
    free(p);
}

void *os_reserve(size_t size) {
    void *p = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return p == MAP_FAILED ? NULL : p;
}

void os_release(void *p, size_t size) {
    if (p) munmap(p, size);
}

/* ---- threads and processes ---- */

void signals_hold(sigset_t *before) {
    /* Blocked fault signals would kill without a report. */
    static const int own[] = {SIGBUS, SIGSEGV, SIGFPE, SIGILL, SIGABRT};
    sigset_t all;
    sigfillset(&all);
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) sigdelset(&all, own[i]);
    pthread_sigmask(SIG_SETMASK, &all, before);
}

void signals_release(const sigset_t *before) {
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

void os_thread_join(os_thread thread) {
    pthread_join(thread, NULL);
}

int os_processors(void) {
    return (int)sysconf(_SC_NPROCESSORS_ONLN);
}

void os_mutex_init(os_mutex *m) {
    pthread_mutex_init(m, NULL);
}

void os_mutex_free(os_mutex *m) {
    pthread_mutex_destroy(m);
}

void os_lock(os_mutex *m) {
    pthread_mutex_lock(m);
}

void os_unlock(os_mutex *m) {
    pthread_mutex_unlock(m);
}

void os_condition_free(os_condition *c) {
    pthread_cond_destroy(c);
}

void os_wait(os_condition *c, os_mutex *m) {
    pthread_cond_wait(c, m);
}

void os_wake_one(os_condition *c) {
    pthread_cond_signal(c);
}

void os_wake_all(os_condition *c) {
    pthread_cond_broadcast(c);
}

int os_process_id(void) {
    return (int)getpid();
}

void os_on_fork(void (*forked)(void)) {
    pthread_atfork(NULL, NULL, forked);
}

/* ---- Ctrl-C ---- */

static struct sigaction theirs;
static void (*noted)(void);

static void on_interrupt(int number, siginfo_t *info, void *context) {
    noted();
    if (theirs.sa_flags & SA_SIGINFO)
        theirs.sa_sigaction(number, info, context);
    else
        theirs.sa_handler(number);
}

bool os_interrupt_hook(void (*note)(void)) {
    if (sigaction(SIGINT, NULL, &theirs) || theirs.sa_handler == SIG_DFL || theirs.sa_handler == SIG_IGN) return false;
    struct sigaction ours = theirs;
    ours.sa_flags |= SA_SIGINFO;
    ours.sa_sigaction = on_interrupt;
    noted = note;
    return !sigaction(SIGINT, &ours, NULL);
}

void os_interrupt_unhook(void) {
    struct sigaction now;
    if (!sigaction(SIGINT, NULL, &now) && now.sa_sigaction == on_interrupt) sigaction(SIGINT, &theirs, NULL);
}

/* ---- locale ---- */

int64_t os_to_utf8(enum os_encoding from, const void *text, size_t size, void *out) {
    static const char *const names[] = {"UTF-8", "UTF-16LE", "UTF-16BE", "WINDOWS-1252"};
    iconv_t converter = iconv_open("UTF-8", names[from]);
    if ((intptr_t)converter == -1) return -1;
    char *in = (char *)(uintptr_t)text, *to = out;
    size_t room = 3 * size;
    /* iconv refuses the five bytes that Windows reads as the control characters with their numbers. */
    for (; iconv(converter, &in, &size, &to, &room) == SIZE_MAX && from == OS_WINDOWS_1252; size--, room -= 2) {
        *to++ = '\xc2';
        *to++ = *in++;
    }
    iconv_close(converter);
    if (size) errno = EILSEQ;
    return size ? -1 : to - (char *)out;
}

static locale_t plain;

static void make_plain(void) {
    plain = newlocale(LC_ALL_MASK, "C", (locale_t)0);
}

/* The locale is made once, because that allocates on macOS. */
void *os_locale_enter(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, make_plain);
    return uselocale(plain);
}

void os_locale_leave(void *before) {
    uselocale(before);
}
