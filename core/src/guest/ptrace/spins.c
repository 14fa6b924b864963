/* A thread that spins until another thread acts makes no call, and so the other would never run. Go's runtime does that, and
 * so does a spin lock. The watchdog interrupts a thread that computes for long, and we follow it instruction by instruction.
 * If it comes back to the same registers and stack, it spins: it sleeps for a moment, and others run. Otherwise it goes on as
 * if nothing had happened.
 *
 * Real time decides when we notice a spin, but that leaves no trace: all its rounds are equal, and the seed chooses the
 * instruction at which it sleeps. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include "base/hash.h"

#define ROUND_MAX 500  /* instructions */
#define STACK_WORDS 32 /* around the stack pointer */
#define RESUME_FLAG 0x10000
#define SYSCALL 0x050f
#define PUSHF 0x9c /* it would save the flag that makes single steps */
#define SPIN_COST_NS \
    (50 * MILLISECOND) /* what a spin counts towards the watchdog's limit, in each second of the node */

/* A hash. 0: we do not step over its next instruction. */
static uint64_t state_of(const struct thread *t) {
    struct user_regs_struct r;
    struct user_fpregs_struct f;
    uint64_t words[(sizeof r + sizeof f.xmm_space) / sizeof(uint64_t) + STACK_WORDS], hash = 0;
    if (ptrace(PTRACE_GETREGS, t->id, 0, &r) || ptrace(PTRACE_GETFPREGS, t->id, 0, &f)) return 0;
    long code = ptrace(PTRACE_PEEKTEXT, t->id, r.rip, 0);
    if ((int64_t)r.orig_rax >= 0 || (code & 0xffff) == SYSCALL || (code & 0xff) == PUSHF) return 0;
    r.orig_rax = 0;
    r.eflags &= ~(uint64_t)RESUME_FLAG;
    thread_read(t, r.rsp - STACK_WORDS / 2 * sizeof *words, words, STACK_WORDS * sizeof *words);
    memcpy(words + STACK_WORDS, &r, sizeof r);
    memcpy(words + STACK_WORDS + sizeof r / sizeof *words, f.xmm_space, sizeof f.xmm_space);
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) hash = hash_fold(hash, words[i]);
    return r.rip << 32 | (uint32_t)hash; /* states sort by their instruction */
}

/* False: something else has happened, which is left for threads.c to see. */
static bool step_once(const struct thread *t) {
    siginfo_t stop = {0};
    do { /* again if the watchdog has interrupted it once more */
        if (ptrace(PTRACE_SINGLESTEP, t->id, 0, 0)) return false;
        while (waitid(P_ALL, 0, &stop, WSTOPPED | WEXITED | WNOWAIT | __WALL | __WNOTHREAD) && errno == EINTR) continue;
        if (stop.si_pid != t->id || stop.si_code != CLD_TRAPPED) return false;
    } while (stop.si_status == SIGSTOP);
    return stop.si_status == SIGTRAP && waitpid(t->id, NULL, __WALL) > 0;
}

static enum spin follow(struct tracer *p, const struct thread *t) {
    uint64_t first = state_of(t), state = first, least = first, length = 0, to_least = 0;
    do {
        if (!state || length++ == ROUND_MAX) return SPIN_NONE;
        if (!step_once(t)) return SPIN_DISTURBED;
        state = state_of(t);
        if (state < least) least = state, to_least = length;
    } while (state != first);
    for (uint64_t left = to_least + random_below(&p->order, length); left; left--)
        if (!step_once(t)) return SPIN_DISTURBED;
    return SPIN_FOUND;
}

/* Then the spin is our doing: on Linux, that other thread would be running. */
static bool holds_up_another(const struct tracer *p, const struct thread *t) {
    for (size_t i = 0; i < p->thread_count; i++)
        if (p->threads[i] != t && p->threads[i]->wait == WAIT_NONE) return true;
    return false;
}

enum spin spin_look(struct tracer *p, struct thread *t) {
    uint64_t mask;
    if (p->clock->now - p->spins_since > QRT_SECOND) p->spins = 0;
    if (p->thread_count == 1 || p->spins * SPIN_COST_NS >= p->watchdog.spin_ns) return SPIN_NONE;
    if (ptrace(PTRACE_GETSIGMASK, t->id, sizeof mask, &mask)) return SPIN_NONE;
    /* A single step would remove the handler of a blocked SIGTRAP. */
    ptrace(PTRACE_SETSIGMASK, t->id, sizeof mask, &(uint64_t){mask & ~SIGNAL_BIT(SIGTRAP)});
    enum spin found = follow(p, t);
    ptrace(PTRACE_SETSIGMASK, t->id, sizeof mask, &mask);
    if (found != SPIN_FOUND) return found;
    if (!holds_up_another(p, t) && !p->spins++) p->spins_since = p->clock->now;
    p->watchdog.has_spun = true;
    t->wait = WAIT_SPIN;
    t->deadline = p->clock->now + MILLISECOND;
    t->slack = 0;
    t->can_go = t->has_mask = false;
    return SPIN_FOUND;
}
#endif
