/* See mapping.h. The signal handler walks the list of mappings while other threads change it. So list nodes are never
 * removed, only reused. */
#include "base/mapping.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/memory.h"

struct mapping {
    _Atomic(uint8_t *) bytes; /* NULL: not in use */
    size_t size;
    int fd;
    atomic_bool failed;
    struct mapping *next;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* serialises open and close */
static _Atomic(struct mapping *) all;
static unsigned open_count;
static struct sigaction before;
static size_t page_size;

/* Runs in a signal handler, so it may only make system calls. */
static bool replace(struct mapping *m, size_t offset) {
    void *place = atomic_load(&m->bytes) + offset;
    void *fresh = mmap(NULL, page_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (fresh == MAP_FAILED) return false;
    while (pread(m->fd, fresh, page_size, (off_t)offset) < 0 && errno == EINTR) {}
    atomic_store(&m->failed, true);
    return mremap(fresh, page_size, page_size, MREMAP_MAYMOVE | MREMAP_FIXED, place) == place;
}

static bool is_ours(const siginfo_t *info) {
    uintptr_t at = (uintptr_t)info->si_addr;
    for (struct mapping *m = info->si_code > 0 ? atomic_load(&all) : NULL; m; m = m->next) {
        uintptr_t first = (uintptr_t)atomic_load(&m->bytes);
        if (first && at >= first && at - first < m->size) return replace(m, (at - first) / page_size * page_size);
    }
    return false;
}

static void on_bus(int number, siginfo_t *info, void *context) {
    int kept = errno;
    if (is_ours(info)) {
        errno = kept;
    } else if (before.sa_flags & SA_SIGINFO) {
        before.sa_sigaction(number, info, context);
    } else if (before.sa_handler != SIG_DFL && before.sa_handler != SIG_IGN) {
        before.sa_handler(number);
    } else if (before.sa_handler == SIG_DFL || info->si_code > 0) {
        /* Restore the previous disposition. The store then faults again, or the signal is raised again. */
        sigaction(SIGBUS, &before, NULL);
        if (info->si_code <= 0) raise(number);
    }
}

static void watch(void) {
    struct sigaction ours = {.sa_flags = SA_SIGINFO | SA_ONSTACK, .sa_sigaction = on_bus};
    if (open_count++) return;
    page_size = (size_t)sysconf(_SC_PAGESIZE);
    sigemptyset(&ours.sa_mask);
    sigaction(SIGBUS, &ours, &before);
}

/* If another handler has replaced ours, it stays installed. */
static void unwatch(void) {
    struct sigaction now;
    if (--open_count || sigaction(SIGBUS, NULL, &now)) return;
    if (now.sa_flags & SA_SIGINFO && now.sa_sigaction == on_bus) sigaction(SIGBUS, &before, NULL);
}

static struct mapping *unused(void) {
    struct mapping *m = atomic_load(&all);
    while (m && atomic_load(&m->bytes)) m = m->next;
    if (m) return m;
    m = mem_zero(1, sizeof *m);
    m->next = atomic_load(&all);
    atomic_store(&all, m);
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
