/* Futexes. A waiter is stopped before its call, as if the system had put it aside just before. It goes on when a wake names
 * its word, or when a look finds that the word has changed. The second covers the wakes that we do not see: the kernel's at
 * the end of a thread, and those of another process, in which the word has another address. */
#include "runtime/program/tracer/tracer.h"

#ifdef PROGRAM_TRACING
#include <linux/futex.h>

#define LOCK_PI2 13 /* old headers lack it */

static int command_of(const struct thread *t) {
    return (int)argument(t, 1) & FUTEX_CMD_MASK;
}

static uint32_t bits_of(const struct thread *t) {
    bool given = command_of(t) == FUTEX_WAIT_BITSET || command_of(t) == FUTEX_WAKE_BITSET;
    return given ? (uint32_t)argument(t, 5) : FUTEX_BITSET_MATCH_ANY;
}

/* Returns how many it has woken. As in Linux, a wake of no waiters wakes one. */
static int64_t wake(struct tracer *p, const struct thread *by, uint64_t word, int64_t most) {
    int64_t count = 0;
    for (size_t i = 0; i < p->thread_count && (!count || count < most); i++) {
        struct thread *t = p->threads[i];
        if (t->wait != WAIT_FUTEX || t->process != by->process || argument(t, 0) != word || !(bits_of(t) & bits_of(by)))
            continue;
        thread_answer(t, 0);
        count++;
    }
    return count;
}

/* Waiters that are to move to another word wake instead, which a futex allows. */
static void requeue(struct tracer *p, struct thread *t) {
    uint32_t word;
    bool compares = command_of(t) == FUTEX_CMP_REQUEUE;
    if (!thread_read(t, argument(t, 0), &word, sizeof word) || (compares && word != (uint32_t)argument(t, 5))) return;
    thread_answer(t, wake(p, t, argument(t, 0), (int64_t)(int)argument(t, 2) + (int)argument(t, 3)));
}

void on_futex(struct tracer *p, struct thread *t) {
    int command = command_of(t);
    bool wall = argument(t, 1) & FUTEX_CLOCK_REALTIME || command == FUTEX_LOCK_PI;
    switch (command) {
    case FUTEX_WAIT: return wait_begin(p, t, WAIT_FUTEX, time_after(p, time_read(t, argument(t, 3), 1)));
    case FUTEX_WAIT_BITSET: return wait_begin(p, t, WAIT_FUTEX, time_of(p, time_read(t, argument(t, 3), 1), wall));
    case FUTEX_LOCK_PI:
    case LOCK_PI2: return wait_begin(p, t, WAIT_OWNER, time_of(p, time_read(t, argument(t, 3), 1), wall));
    case FUTEX_WAKE:
    case FUTEX_WAKE_BITSET: return thread_answer(t, wake(p, t, argument(t, 0), (int)argument(t, 2)));
    case FUTEX_REQUEUE:
    case FUTEX_CMP_REQUEUE: return requeue(p, t);
    case FUTEX_WAKE_OP: wake(p, t, argument(t, 0), (int)argument(t, 2)); break; /* the kernel changes the other word */
    default: break;
    }
}

/* The word of a mutex with priority inheritance has the id of its owner. */
bool futex_has_other_owner(const struct tracer *p, const struct thread *t) {
    uint32_t word;
    thread_read(t, argument(t, 0), &word, sizeof word);
    for (size_t i = 0; i < p->thread_count; i++)
        if (p->threads[i] != t && p->threads[i]->id == (pid_t)(word & FUTEX_TID_MASK)) return true;
    return false;
}
#endif
