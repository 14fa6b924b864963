/* Signals. The kernel sends and delivers them as always. But a thread that waits is stopped, so we must notice that a
 * signal is pending for it, and let it go on. */
#include "runtime/program/tracer/tracer.h"

#ifdef PROGRAM_TRACING
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#define BIT(number) (UINT64_C(1) << ((number)-1))
/* These do nothing unless the program has a handler. */
#define HARMLESS                                                                                              \
    (BIT(SIGCHLD) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGCONT) | BIT(SIGSTOP) | BIT(SIGTSTP) | BIT(SIGTTIN) | \
     BIT(SIGTTOU))

/* The program knows its processes by the ids that getpid has shown. */
void on_kill(struct tracer *p, struct thread *t) {
    for (size_t i = 0; i < p->process_count; i++)
        if (p->processes[i]->shown == (pid_t)t->registers.rdi) t->registers.rdi = (unsigned)p->processes[i]->pid;
    ptrace(PTRACE_SETREGS, t->id, 0, &t->registers);
    t->signals = true;
}

void signal_mask_at(struct thread *t, uint64_t at) {
    t->has_mask = thread_read(t, at, &t->mask, sizeof t->mask);
}

static uint64_t set_named(const char *status, const char *name) {
    const char *at = strstr(status, name);
    return at ? strtoull(at + strlen(name), NULL, 16) : 0;
}

static bool is_interrupted(const struct thread *t) {
    char status[4096];
    if (!thread_report(t->id, "status", status, sizeof status)) return false;
    uint64_t pending = set_named(status, "\nSigPnd:") | set_named(status, "\nShdPnd:");
    uint64_t blocked = t->has_mask ? t->mask : set_named(status, "\nSigBlk:");
    uint64_t ignored = set_named(status, "\nSigIgn:") | (HARMLESS & ~set_named(status, "\nSigCgt:"));
    return pending & (t->taken | ~(blocked | ignored));
}

struct thread *signals_wake(struct tracer *p) {
    p->signals |= p->signalled;
    for (size_t i = 0; p->signalled && i < p->thread_count; i++) {
        struct thread *t = p->threads[i];
        if (t->wait == WAIT_NONE || t->wait == WAIT_VFORK || t->wait == WAIT_OTHERS || !is_interrupted(t)) continue;
        wait_interrupt(p, t);
        return t;
    }
    p->signalled = false;
    return NULL;
}
#undef BIT
#endif
