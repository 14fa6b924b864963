/* Calls of which only the kernel knows whether they would block: file locks, semaphores, queues, waits for children. The
 * thread attempts such a call with a SIGSTOP pending, which it never gets. So the kernel either does the call, or returns
 * where it would sleep. Then the thread waits before its call, and attempts it again at each look. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define RESTART_FIRST 512 /* the kernel's own errors for a call that a signal has ended */
#define RESTART_LAST 516

/* -EINTR: it would block. */
static int64_t result_at_once(const struct thread *t) {
    struct user_regs_struct r = {.rax = (uint64_t)-ESRCH};
    syscall(SYS_tgkill, t->process->pid, t->id, SIGSTOP);
    uint64_t mask = aside_begin(t, t->ahead.changed ? &t->ahead.registers : &t->registers);
    ptrace(PTRACE_GETREGS, t->id, 0, &r);
    aside_end(t, mask);
    return -r.rax >= RESTART_FIRST && -r.rax <= RESTART_LAST ? -EINTR : (int64_t)r.rax;
}

/* With MSG_WAITALL, a stream gives what it has so far. True: the next attempt asks for the rest. */
static bool wants_rest(struct thread *t, int64_t got) {
    if (call_of(t) != SYS_recvfrom || !(argument(t, 3) & MSG_WAITALL) || got <= 0) return false;
    const struct file *f = file_of(t->process, t, (int)argument(t, 0));
    int type = 0;
    if (f) getsockopt(f->copy, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type});
    if (type != SOCK_STREAM || argument(t, 3) & MSG_PEEK) return false;
    t->written += (size_t)got;
    ahead_argument(t, 1, argument(t, 1) + t->written);
    ahead_argument(t, 2, argument(t, 2) - t->written);
    return t->written < argument(t, 2);
}

bool attempt(struct tracer *p, struct thread *t) {
    int64_t result;
    while (wants_rest(t, result = t->attempt ? t->attempt(p, t) : result_at_once(t))) p->moved = true;
    if (result == -EINTR) return false;
    thread_answer(t, ahead_end(p, t, t->written ? (int64_t)t->written : result));
    return true;
}

void attempt_until(struct tracer *p, struct thread *t, int64_t deadline) {
    if (!attempt(p, t)) wait_begin(p, t, WAIT_ATTEMPT, deadline);
}

void on_attempted(struct tracer *p, struct thread *t) {
    int64_t deadline = NEVER;
    if (call_of(t) == SYS_semtimedop) {
        deadline = time_after(p, time_read(t, argument(t, 3), 1));
        ahead_argument(t, 3, 0);
    } else if (call_of(t) == SYS_mq_timedsend || call_of(t) == SYS_mq_timedreceive) {
        int64_t time = time_read(t, argument(t, 4), 1);
        ahead_argument(t, 4, 0);
        if (!attempt(p, t)) wait_until(p, t, WAIT_ATTEMPT, time, true);
        return;
    }
    attempt_until(p, t, deadline);
}
#endif
