/* What live clusters of threads, and clients of standalone nodes, need from the operating system beyond os.h.
 *
 *   Linux     posix.c, linux.c
 *   macOS     posix.c, portable.c, without_linux.c; with QUORATE_PORTABLE, Linux uses these too
 *   Windows   windows.c, without_linux.c
 *
 * All use resolver.c. A function that fails returns false, -1 or NULL, and sets errno. */
#pragma once

#include <errno.h>

#include "base/os/os.h"

#ifdef _WIN32
typedef uintptr_t os_socket;
typedef int os_signals;
void signals_hold(os_signals *before);
void signals_release(const os_signals *before);
#else
#include "base/os/posix.h"
typedef int os_socket;
typedef sigset_t os_signals;
#endif
#define OS_NO_SOCKET ((os_socket) - 1)

/* Each cluster calls these once. Between them, sockets work, and timers have a resolution of 1 ms or better. */
void os_live_begin(void);
void os_live_end(void);
/* Whether ZMQ_TCP_MAXRT may be set. Wine rejects it, and libzmq then drops every connection. */
bool os_accepts_tcp_maxrt(void);

/* ---- waiting ---- */

/* Lets one thread end another's os_poll or zmq_poll. */
struct os_wakeup {
    os_socket reader, writer; /* may be the same; OS_NO_SOCKET: not open */
};
bool os_wakeup_open(struct os_wakeup *w);
void os_wakeup_close(const struct os_wakeup *w);
void os_wakeup_set(const struct os_wakeup *w); /* `reader` is readable until it is cleared; neither call blocks */
void os_wakeup_clear(const struct os_wakeup *w);

/* Waits until one of the two is readable. `other` may be OS_NO_SOCKET. A negative `ns` waits for ever. Only Linux waits
 * for parts of a millisecond; the others round up. A signal gives OS_POLL_OTHER. */
enum os_polled { OS_POLL_TIMEOUT, OS_POLL_FIRST, OS_POLL_OTHER };
enum os_polled os_poll(os_socket first, os_socket other, int64_t ns);

static inline int os_poll_ms(int64_t ns) {
    if (ns < 0) return -1;
    return ns / 1000000 < INT32_MAX ? (int)((ns + 999999) / 1000000) : INT32_MAX;
}

void os_sleep(int64_t ns);
void os_yield(void);

/* ---- clocks and chance ---- */

/* Like stopwatch_ns, but it keeps running while the host is suspended. Timed waits cannot use this clock. */
int64_t stopwatch_sleepless_ns(void);
int64_t os_wall_ns(void); /* since 1970 */
struct tm;
bool os_utc(int64_t seconds, struct tm *out);
bool os_random(void *data, size_t size); /* at most 256 bytes */

/* ---- threads ---- */

void os_thread_detach(os_thread thread);
int os_current_cpu(void); /* always 0 if the system does not say */

/* shared: the mutex is shared with other processes, which may die while holding it. Only Linux has such processes. */
void thread_mutex(os_mutex *m, bool shared);
/* Locks a mutex whose holder may have died. The data that it guards must be consistent at every instant. */
void robust_lock(os_mutex *m);

/* ---- resources ---- */

/* How many descriptors this process may have open. On macOS, whose default is 256, it first raises the limit. */
uint64_t os_descriptor_limit(void);
/* How many more descriptors this process can open; it stops counting at `enough`. */
uint64_t descriptors_left(uint64_t enough);
extern const unsigned os_wakeup_descriptors; /* of one os_wakeup; a socket of ZeroMQ takes as many */

/* Nanoseconds that this thread has run, and on Linux also waited for a CPU. */
int64_t os_cpu_wanted_ns(void);
/* The resident bytes of this process, and how many more it can get. */
bool os_memory_use(uint64_t *held, uint64_t *left);
uint64_t os_memory_of(int32_t pid); /* resident bytes; 0: unknown */

/* ---- files ---- */

int os_log_open(const char *path); /* for appending; ENXIO: a pipe without a reader */
bool os_log_ready(int fd);         /* a short write would not block; Windows cannot tell, and says yes */
uint32_t os_user_id(void);

/* ---- host names ---- */

bool os_is_host_name(const char *host); /* not an address, and not one of this host's interfaces */
/* These call `each` with every address, in digits. The first blocks until the name server answers. */
typedef void os_address_fn(void *context, const char *address);
void os_host_addresses(const char *host, const char *port, os_address_fn *each, void *context);
void os_interface_addresses(const char *name, os_address_fn *each, void *context); /* Windows finds nothing */
