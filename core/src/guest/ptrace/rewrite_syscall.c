/* Calls that go ahead with other arguments, or whose result we need. The thread stops again at the end of such a call, and
 * gets its own registers back. So if a signal restarts the call, its handler sees it as it did the first time. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <sys/ptrace.h>

#include "base/check.h"

static struct user_regs_struct *changed_registers(struct thread *t) {
    if (!t->ahead.changed) t->ahead.registers = t->registers;
    t->ahead.changed = true;
    return &t->ahead.registers;
}

void ahead_argument(struct thread *t, int i, uint64_t value) {
    struct user_regs_struct *r = changed_registers(t);
    unsigned long long *places[] = {&r->rdi, &r->rsi, &r->rdx, &r->r10, &r->r8, &r->r9};
    *places[i] = value;
}

void ahead_call(struct thread *t, long number) {
    changed_registers(t)->orig_rax = (uint64_t)number;
}

void ahead_then(struct thread *t, ending_fn *ending) {
    CHECK(t->ahead.ending_count < ENDINGS_MAX);
    t->ahead.endings[t->ahead.ending_count++] = ending;
}

bool ahead_is_followed(const struct thread *t) {
    return t->ahead.changed || t->ahead.ending_count;
}

int64_t ahead_end(struct tracer *p, struct thread *t, int64_t result) {
    struct ahead ahead = t->ahead;
    t->ahead = (struct ahead){.spare = ahead.spare};
    while (ahead.ending_count) result = ahead.endings[--ahead.ending_count](p, t, result);
    t->ahead.spare = 0;
    return result;
}

void on_return(struct tracer *p, struct thread *t) {
    struct user_regs_struct r;
    if (ptrace(PTRACE_GETREGS, t->id, 0, &r)) return; /* it was killed meanwhile */
    t->returned = true;
    t->registers.rax = (uint64_t)ahead_end(p, t, (int64_t)r.rax);
    ptrace(PTRACE_SETREGS, t->id, 0, &t->registers);
}
#endif
