/* On Linux, a call that waits keeps its file, even if another thread closes the descriptor and the number is used again.
 * But our threads wait before their calls. So the closing thread first makes a spare descriptor, on which the call goes
 * on. The process closes the spare at its first stop after that call. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <fcntl.h>
#include <sys/syscall.h>

#define SPARES_FROM 512 /* the program expects to get the lowest free number */

static bool waits_on_first_argument(const struct thread *t) {
    static const long calls[] = {SYS_read,     SYS_readv,    SYS_preadv2,    SYS_recvfrom,    SYS_recvmsg,
                                 SYS_recvmmsg, SYS_write,    SYS_writev,     SYS_pwritev2,    SYS_sendto,
                                 SYS_sendmsg,  SYS_sendmmsg, SYS_sendfile,   SYS_accept,      SYS_accept4,
                                 SYS_connect,  SYS_flock,    SYS_epoll_wait, SYS_epoll_pwait, CALL_EPOLL_PWAIT2};
    if (t->answered || (!t->wanted.count && t->wait != WAIT_ATTEMPT)) return false;
    for (size_t i = 0; i < sizeof calls / sizeof *calls; i++)
        if (call_of(t) == calls[i]) return true;
    return false;
}

static void give_spare(const struct thread *closer, struct thread *waiter) {
    int number = (int)argument(waiter, 0);
    int spare = (int)aside_call(closer, SYS_fcntl, (uint64_t)number, F_DUPFD_CLOEXEC, SPARES_FROM);
    struct file *f = spare < 0 ? NULL : file_of(closer->process, closer, spare);
    if (!f) return;
    f->spare = true;
    waiter->ahead.spare = spare;
    ahead_argument(waiter, 0, (uint64_t)spare);
    if (waiter->wanted.count && waiter->wanted.at->fd == number) waiter->wanted.at->fd = spare;
}

void spares_make(struct tracer *p, const struct thread *closer, unsigned first, unsigned last) {
    for (size_t i = 0; i < p->threads.count; i++) {
        struct thread *t = p->threads.at[i];
        unsigned number = (unsigned)argument(t, 0);
        if (t->process == closer->process && number >= first && number <= last && waits_on_first_argument(t))
            give_spare(closer, t);
    }
}

void spares_inherit(struct process *child, const struct process *parent) {
    for (size_t i = 0; i < parent->files.count; i++)
        if (parent->files.at[i].spare) file_add(child, (struct file){parent->files.at[i].number, -1, .spare = true});
}

static bool spare_is_in_use(const struct tracer *p, const struct process *process, int spare) {
    for (size_t i = 0; i < p->threads.count; i++)
        if (p->threads.at[i]->process == process && p->threads.at[i]->ahead.spare == spare) return true;
    return false;
}

void spares_close(struct tracer *p, const struct thread *t) {
    for (size_t i = t->process->files.count; i-- > 0;) {
        struct file f = t->process->files.at[i];
        if (!f.spare || spare_is_in_use(p, t->process, f.number)) continue;
        timers_close(p, t->process, (unsigned)f.number, (unsigned)f.number);
        file_close_in(t, f.number);
    }
}
#endif
