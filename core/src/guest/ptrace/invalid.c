/* Wrong arguments of the calls that we answer or delay. Linux refuses them at once, and so must we. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <limits.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define CLOCK_RETIRED 10
#define RANDOM_FLAGS 7u
#define TIMER_FILE_FLAGS 3u

/* Of `count` times in a row, if the argument has any. unit: as for time_read; 0: the fraction may exceed a second. */
static int wrong_times(struct thread *t, int i, size_t count, int64_t unit) {
    int64_t times[2][2];
    if (!argument(t, i)) return 0;
    if (!thread_read(t, argument(t, i), times, count * sizeof *times)) return EFAULT;
    t->checked.at = argument(t, i);
    memcpy(t->checked.pair, times, sizeof t->checked.pair);
    for (size_t k = 0; k < count; k++)
        if (times[k][0] < 0 || times[k][1] < 0 || (unit && times[k][1] >= QRT_SECOND / unit)) return EINVAL;
    return 0;
}

static int wrong_address(const struct thread *t, int i) {
    return thread_read(t, argument(t, i), &(char){0}, 1) ? 0 : EFAULT;
}

static int wrong_clock(int id, bool for_timer) {
    if (id > CLOCK_TAI || id == CLOCK_RETIRED) return EINVAL;
    return for_timer && id >= CLOCK_MONOTONIC_RAW && id <= CLOCK_MONOTONIC_COARSE ? EOPNOTSUPP : 0;
}

static int either(int first, int second) {
    return first ? first : second;
}

int call_error(const struct tracer *p, struct thread *t) {
    int a = (int)argument(t, 0), b = (int)argument(t, 1), c = (int)argument(t, 2);
    t->checked.at = 0;
    switch (call_of(t)) {
    case SYS_nanosleep: return argument(t, 0) ? wrong_times(t, 0, 1, 1) : EFAULT;
    case SYS_clock_nanosleep: return either(wrong_clock(a, true), argument(t, 2) ? wrong_times(t, 2, 1, 1) : EFAULT);
    case SYS_futex: return futex_has_timeout(t) ? wrong_times(t, 3, 1, 1) : 0;
    case SYS_ppoll:
    case SYS_rt_sigtimedwait: return wrong_times(t, 2, 1, 1);
    case SYS_select:
    case SYS_pselect6: return a < 0 ? EINVAL : wrong_times(t, 4, 1, call_of(t) == SYS_pselect6);
    case SYS_epoll_wait:
    case SYS_epoll_pwait: return c <= 0 ? EINVAL : 0;
    case CALL_EPOLL_PWAIT2: return c <= 0 ? EINVAL : wrong_times(t, 3, 1, 1);
    case SYS_semtimedop: return wrong_times(t, 3, 1, 1);
    case SYS_mq_timedsend:
    case SYS_mq_timedreceive: return wrong_times(t, 4, 1, 1);
    case SYS_clock_gettime: return either(wrong_clock(a, false), wrong_address(t, 1));
    case SYS_timer_create: return either(wrong_clock(a, true), wrong_address(t, 2));
    case SYS_timer_settime: return argument(t, 2) ? wrong_times(t, 2, 2, 1) : EINVAL;
    case SYS_timerfd_settime:
        if ((unsigned)b & ~TIMER_FILE_FLAGS) return EINVAL;
        return either(argument(t, 2) ? wrong_times(t, 2, 2, 1) : EFAULT, file_of(t->process, t, a) ? 0 : EBADF);
    case SYS_timerfd_gettime: return file_of(t->process, t, a) ? wrong_address(t, 1) : EBADF;
    case SYS_setitimer: return (unsigned)a > ITIMER_PROF ? EINVAL : wrong_times(t, 1, 2, MICROSECOND);
    case SYS_getitimer: return (unsigned)a > ITIMER_PROF ? EINVAL : wrong_address(t, 1);
    case SYS_getrandom: return (unsigned)c & ~RANDOM_FLAGS ? EINVAL : b ? wrong_address(t, 0) : 0;
    case SYS_getrusage: return a < RUSAGE_CHILDREN || a > RUSAGE_THREAD ? EINVAL : wrong_address(t, 1);
    case SYS_sched_getaffinity: return !b || b % 8 ? EINVAL : getpgid(id_real(p, a)) < 0 ? ESRCH : wrong_address(t, 2);
    default: return 0;
    }
}
#endif
