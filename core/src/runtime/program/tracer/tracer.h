/* Virtual time for one unchanged program, on Linux x86-64.
 *
 * The program is a traced child. A seccomp filter stops it at the system calls that wait, or that ask for time or
 * chance; all others run at full speed.
 *
 *   tracer.c    starts the program, and runs a step: chooses a thread, lets it run to its next stop, and so on
 *   threads.c   threads and processes that begin and end
 *   calls.c     the filter, and what each stopped call does
 *   waits.c     threads that wait, and what ends their wait
 *   files.c     our copies of the program's descriptors
 *   passing.c   how such a copy is made in a container
 *   signals.c   signals that end a wait
 *   timers.c    the kernel's timers: timerfd, setitimer, alarm, timer_create
 *   clock.c     the clock in a shared page, and what else a new program is told about time and chance
 *   watchdog.c  ends a step that would not end
 *
 * Invariants
 *  1. At most one thread runs. The seed chooses it among those that can.
 *  2. No wait reaches the kernel. A thread that would wait stays stopped before its call. Later we answer in place of
 *     the kernel, or let the call go ahead once it cannot block.
 *  3. A step ends when all threads wait, or when the program has used a slice of virtual time. Real time decides
 *     nothing, except that the watchdog may end the program. */
#pragma once

#include "runtime/program/driver.h"

#ifdef PROGRAM_TRACING
#include <linux/filter.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/user.h>

#include "base/random.h"
#include "runtime/program/spawn.h"

#define MICROSECOND INT64_C(1000)
#define MILLISECOND INT64_C(1000000)
#define NEVER CHILD_NEVER
#define READING_NS 100      /* the time that a look at the clock takes */
#define CALL_NS MICROSECOND /* the time that a stopped call takes */
#define THREADS_MAX 1000
#define FILTER_MAX 160

/* What a thread waits for, besides its deadline. */
enum wait {
    WAIT_NONE = 0,
    WAIT_FUTEX, /* a word of memory to change */
    WAIT_SLEEP,
    WAIT_FILES, /* a descriptor to become ready */
    WAIT_CHILD, /* a process to end */
    WAIT_SIGNAL,
    WAIT_VFORK,  /* its new process to execute a program */
    WAIT_OTHERS, /* it is the first thread of its process and has ended, which the kernel reports after the others */
};

struct file { /* a descriptor of the program */
    int number;
    int copy; /* ours; -1: it is always ready */
    bool random;
};

struct process {
    pid_t pid, parent;
    pid_t shown; /* what getpid tells it */
    int handle;  /* a pidfd */
    bool ended;  /* its parent may not have waited for it yet */
    struct file *files;
    size_t file_count, file_capacity;
};

struct thread {
    pid_t id;
    struct process *process;
    struct user_regs_struct registers; /* at its last call */
    int signal;                        /* to deliver when it continues */
    bool signals;                      /* its call sends a signal */
    bool exits;                        /* its call ends this thread alone */

    enum wait wait;
    int64_t deadline;
    int64_t slack;         /* the wait may last this much longer, if that saves a step */
    bool can_go;           /* at the last look, its call would not have blocked */
    uint32_t in_vain;      /* calls in a row that polled or yielded, and found nothing to do */
    struct pollfd *wanted; /* WAIT_FILES: the program's descriptors */
    size_t wanted_count, wanted_capacity;
    pid_t child;          /* WAIT_CHILD, WAIT_VFORK; 0 or less: any */
    bool has_mask;        /* its call replaces the mask of signals */
    uint64_t mask, taken; /* that mask; the signals that its call takes itself */
};

enum timer_kind { TIMER_FILE, TIMER_ALARM, TIMER_POSIX };

struct timer {
    struct process *process;
    enum timer_kind kind;
    int id; /* the descriptor, or the id of timer_create */
    bool wall;
    int64_t deadline, interval;
    int signal;   /* 0: none */
    pid_t thread; /* that gets it; 0: the process */
    uint64_t value;
};

struct clock_page {
    int64_t now;   /* CLOCK_MONOTONIC */
    int64_t ahead; /* CLOCK_REALTIME minus `now` */
    int64_t limit; /* the end of the slice; after it, a look at the clock stops the thread */
    uint8_t unused[40], code[128];
};

struct watchdog {
    _Atomic uint64_t steps, stops;          /* written by the keeper */
    _Atomic pid_t running, running_process; /* the thread that runs; 0: none */
    _Atomic bool fired;                     /* `why` is set, and the program is killed */
    struct error why;
    int64_t spin_ns;
    uint64_t seen_steps, seen_stops;
    pid_t seen_process;
    int64_t seen_used_ns, used_ns, blocked_ns, pause_ns;
};

struct tracer {
    struct spawned first;
    struct pipes *pipes;
    struct clock_page *clock;
    struct random chance, order; /* for the program; for the choice of threads */
    pid_t next_shown;

    struct thread **threads; /* in the order of their creation */
    size_t thread_count, thread_capacity;
    struct process **processes;
    size_t process_count, process_capacity;
    pid_t unannounced; /* a new thread that has stopped before its parent did */
    struct timer *timers;
    size_t timer_count, timer_capacity;
    int next_timer;
    struct pollfd *polled; /* room for a look */
    size_t polled_capacity;

    bool signalled; /* a signal may be pending for a thread that waits */
    bool signals;   /* a signal was sent at some time */
    bool yielded;   /* the last call asked that other threads run */
    int64_t rest;   /* the pause after a step that used its whole slice */
    struct error ended;
    struct watchdog watchdog;
};

static inline uint64_t argument(const struct thread *t, int i) {
    const struct user_regs_struct *r = &t->registers;
    return (const uint64_t[]){r->rdi, r->rsi, r->rdx, r->r10, r->r8, r->r9}[i];
}
static inline long call_of(const struct thread *t) {
    return (long)t->registers.orig_rax;
}

/* tracer.c */
bool system_copies_files(void); /* pidfd_getfd works */

/* threads.c */
struct thread *threads_begin(struct tracer *p, pid_t pid, pid_t parent);
void thread_run(struct tracer *p, struct thread *t); /* to its next stop; it may be gone afterwards */
void threads_end(struct tracer *p);
/* Copy from and to the program's memory. A bad address reads as zeros; address 0 is not written. */
bool thread_read(const struct thread *t, uint64_t at, void *to, size_t size);
void thread_write(const struct thread *t, uint64_t at, const void *from, size_t size);
void thread_answer(struct thread *t, int64_t result); /* its call is skipped, and returns this */
/* Reads /proc/ID/NAME as text. False: the thread is gone. */
bool thread_report(pid_t id, const char *name, char *text, size_t size);

/* calls.c */
unsigned short calls_filter(struct sock_filter filter[FILTER_MAX]);
void on_call(struct tracer *p, struct thread *t);

/* waits.c */
void wait_begin(struct tracer *p, struct thread *t, enum wait wait, int64_t deadline);
void wait_for_file(struct thread *t, int fd, short events); /* before wait_begin */
void wait_yield(struct tracer *p, struct thread *t);
void waits_look(struct tracer *p);   /* finds the threads whose wait is over */
void waits_expire(struct tracer *p); /* ends the waits whose deadline has come */
void wait_interrupt(struct tracer *p, struct thread *t);
int64_t waits_due(const struct tracer *p);

/* files.c */
/* NULL: it is not open. t: a thread of the process that is stopped before a call; may be NULL. */
const struct file *file_of(struct process *process, const struct thread *t, int number);
void files_forget(struct process *process, unsigned first, unsigned last);

/* passing.c */
int file_passed(const struct thread *t, int number); /* our copy of its descriptor, or -1 */

/* signals.c */
void on_kill(struct tracer *p, struct thread *t);
void signal_mask_at(struct thread *t, uint64_t at); /* before wait_begin; address 0: its call has no mask */
struct thread *signals_wake(struct tracer *p);      /* a thread whose wait a signal has ended; it must run next */

/* timers.c */
void on_timer_call(struct tracer *p, struct thread *t);
void timers_fire(struct tracer *p);
int64_t timers_due(const struct tracer *p);
void timers_forget(struct tracer *p, const struct process *process, int fd); /* fd -1: all its timers */

/* clock.c */
int clock_open(struct tracer *p); /* the descriptor of the page, for the program; -1 with errno */
void clock_close(struct tracer *p);
void clock_install(struct tracer *p, struct thread *t); /* after an exec */
bool clock_counter(struct tracer *p, struct thread *t); /* after a fault: true if it was rdtsc, which is now done */
void chance_write(struct tracer *p, const struct thread *t, uint64_t at, size_t size);
/* A timespec (unit 1) or timeval (unit 1,000) of the program, in ns. NEVER at address 0. */
int64_t time_read(const struct thread *t, uint64_t at, int64_t unit);
void time_write(const struct thread *t, uint64_t at, int64_t ns, int64_t unit);
int64_t time_after(const struct tracer *p, int64_t span);
int64_t time_of(const struct tracer *p, int64_t absolute, bool wall);
bool clock_is_wall(uint64_t id);

/* watchdog.c */
int64_t watchdog_look(void *tracer);
#endif
