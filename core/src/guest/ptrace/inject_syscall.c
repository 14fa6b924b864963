/* Calls that a stopped thread makes for us. We put its own call aside, let it make ours, and stop it where it was. It has the
 * same registers and mask of signals afterwards, and no other thread runs meanwhile. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <sched.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#define CALL_BYTES 2 /* of the instruction syscall */

/* Lets the thread go on to its next stop, and returns the kind of that. -1: it was killed. threads.c reaps it. */
static int next_stop(const struct thread *t, unsigned how) {
    if (ptrace(how, t->id, 0, 0)) return -1;
    for (;; sched_yield()) { /* again only if another thread has ended meanwhile */
        siginfo_t stop = {0};
        waitid(P_ALL, 0, &(siginfo_t){0}, WSTOPPED | WEXITED | WNOWAIT | __WALL | __WNOTHREAD);
        if (waitid(P_PID, (id_t)t->id, &stop, WSTOPPED | WNOHANG | __WALL)) return -1;
        if (stop.si_pid) return stop.si_status;
        if (thread_has_ended(t)) return -1;
    }
}

static bool stop_at(const struct thread *t, unsigned how, int wanted) {
    int stop;
    while ((stop = next_stop(t, how)) >= 0 && stop != wanted) continue;
    return stop == wanted;
}

/* The registers with which the thread makes a call when it goes on. */
static struct user_regs_struct before_call(const struct thread *t, long number) {
    struct user_regs_struct r = t->registers;
    r.rip -= CALL_BYTES;
    r.rax = (uint64_t)number;
    r.orig_rax = UINT64_MAX;
    return r;
}

bool thread_make_call(const struct thread *t, long number, uint64_t a, uint64_t b, uint64_t c, uint64_t d) {
    struct user_regs_struct r = before_call(t, number);
    r.rdi = a, r.rsi = b, r.rdx = c, r.r10 = d;
    ptrace(PTRACE_SETREGS, t->id, 0, &r);
    for (int i = 0; i < 2; i++) /* it stops where the call begins, and where it ends */
        if (!stop_at(t, PTRACE_SYSCALL, SIGTRAP)) return false;
    return !ptrace(PTRACE_GETREGS, t->id, 0, &r) && (int64_t)r.rax >= 0;
}

uint64_t aside_begin(const struct thread *t, const struct user_regs_struct *instead) {
    struct user_regs_struct skips = t->registers;
    uint64_t mask = 0;
    skips.orig_rax = UINT64_MAX;
    ptrace(PTRACE_GETSIGMASK, t->id, sizeof mask, &mask);
    ptrace(PTRACE_SETSIGMASK, t->id, sizeof mask, &(uint64_t){UINT64_MAX}); /* no handler runs meanwhile */
    ptrace(PTRACE_SETREGS, t->id, 0, instead ? instead : &skips);
    if (!t->returned) stop_at(t, PTRACE_SYSCALL, SIGTRAP);
    return mask;
}

void aside_end(const struct thread *t, uint64_t mask) {
    struct user_regs_struct again = before_call(t, call_of(t));
    ptrace(PTRACE_SETREGS, t->id, 0, t->returned ? &t->registers : &again);
    if (!t->returned) stop_at(t, PTRACE_CONT, SIGTRAP | PTRACE_EVENT_SECCOMP << 8);
    ptrace(PTRACE_SETSIGMASK, t->id, sizeof mask, &mask);
}

int64_t aside_call(const struct thread *t, long number, uint64_t a, uint64_t b, uint64_t c) {
    struct user_regs_struct r = {.rax = (uint64_t)-ESRCH};
    uint64_t mask = aside_begin(t, NULL);
    thread_make_call(t, number, a, b, c, 0);
    ptrace(PTRACE_GETREGS, t->id, 0, &r);
    aside_end(t, mask);
    return (int64_t)r.rax;
}
#endif
