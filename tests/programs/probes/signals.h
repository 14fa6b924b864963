/* Signals, and the waits that they end or restart. */
static int alarm_file(void) {
    sigprocmask(SIG_BLOCK, &alarms, NULL), ualarm(SOON, 0);
    return signalfd(-1, &alarms, 0);
}
PROBE(signalfd_is_polled) {
    return is_ready(alarm_file(), LONG * 1000);
}
PROBE(signalfd_is_read_once) {
    struct signalfd_siginfo info;
    int fd = alarm_file();
    return read(fd, &info, sizeof info) > 0 && info.ssi_signo == SIGALRM && !is_ready(fd, 5);
}
PROBE(signalfd_is_in_an_epoll) {
    struct epoll_event event = {EPOLLIN, {0}};
    int all = epoll_create1(0);
    return !epoll_ctl(all, EPOLL_CTL_ADD, alarm_file(), &event) && epoll_wait(all, &event, 1, LONG * 1000) == 1;
}
PROBE(rdtsc_keeps_the_handler_and_the_mask) {
    sigset_t all, after;
    handle(SIGSEGV, 0), sigfillset(&all), sigprocmask(SIG_SETMASK, &all, NULL);
    __builtin_ia32_rdtsc();
    sigprocmask(SIG_SETMASK, &alarms, &after);
    return sigismember(&after, SIGSEGV) && signal(SIGSEGV, SIG_DFL) == ignore;
}
PROBE(futex_wait_restarts) {
    return handle(SIGALRM, SA_RESTART), beside(post_late), alarm_often(), !sem_wait(&semaphore);
}
PROBE(futex_wait_is_interrupted) {
    return handle(SIGALRM, 0), alarm_often(), sem_wait(&semaphore) && errno == EINTR;
}
static void interrupt(int flags) {
    handle(SIGALRM, flags), alarm_often();
}
PROBE(read_restarts) {
    return interrupt(SA_RESTART), beside(write_late), read(ends[0], got, 9) == 1;
}
PROBE(read_is_interrupted) {
    return interrupt(0), fails(read(ends[0], got, 1), EINTR);
}
PROBE(poll_never_restarts) {
    return interrupt(SA_RESTART), fails(poll(NULL, 0, -1), EINTR);
}
PROBE(select_never_restarts) {
    struct timeval left = {LONG, 0};
    return interrupt(SA_RESTART), fails(select(0, NULL, NULL, NULL, &left), EINTR) && left.tv_sec > 0;
}
PROBE(epoll_never_restarts) {
    return interrupt(SA_RESTART), fails(epoll_wait(epoll_create1(0), &(struct epoll_event){0}, 1, -1), EINTR);
}
PROBE(timed_futex_never_restarts) {
    return interrupt(SA_RESTART), fails(futex(&word, FUTEX_WAIT, 0, (long)&(struct timespec){LONG, 0}, NULL, 0), EINTR);
}
PROBE(sleep_tells_the_time_left) {
    struct timespec left = {0};
    return interrupt(SA_RESTART), fails(syscall(SYS_nanosleep, &(struct timespec){LONG, 999999}, &left), EINTR) &&
                                      left.tv_sec > 0 && left.tv_sec <= LONG;
}
PROBE(absolute_sleep_tells_nothing) {
    struct timespec until = soon(CLOCK_MONOTONIC), left = {7, 7};
    until.tv_sec += LONG;
    return interrupt(0), clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, &left) == EINTR && left.tv_nsec == 7;
}
PROBE(ignored_signal_ends_no_sleep) {
    return signal(SIGALRM, SIG_IGN), alarm_often(), !usleep(SOON);
}
PROBE(blocked_signal_ends_no_sleep) {
    return sigprocmask(SIG_BLOCK, &alarms, NULL), alarm_often(), !usleep(SOON);
}
PROBE(pause_is_interrupted) {
    return interrupt(SA_RESTART), fails(pause(), EINTR);
}
static const sigset_t *with_an_alarm_pending(void) {
    static sigset_t before;
    return handle(SIGALRM, 0), sigprocmask(SIG_BLOCK, &alarms, &before), raise(SIGALRM), &before;
}
PROBE(sigsuspend_unblocks) {
    return fails(sigsuspend(with_an_alarm_pending()), EINTR);
}
PROBE(ppoll_unblocks) {
    return fails(ppoll(NULL, 0, NULL, with_an_alarm_pending()), EINTR);
}
PROBE(pselect_unblocks) {
    return fails(pselect(0, NULL, NULL, NULL, NULL, with_an_alarm_pending()), EINTR);
}
PROBE(epoll_pwait_unblocks) {
    return fails(epoll_pwait(epoll_create1(0), &(struct epoll_event){0}, 1, -1, with_an_alarm_pending()), EINTR);
}
PROBE(sigtimedwait_times_out) {
    return fails(sigtimedwait(&alarms, NULL, &briefly), EAGAIN);
}
PROBE(sigtimedwait_polls) {
    return with_an_alarm_pending(), sigtimedwait(&alarms, NULL, &(struct timespec){0}) == SIGALRM;
}
PROBE(sigqueue_carries_a_value) {
    sigprocmask(SIG_BLOCK, &alarms, NULL), sigqueue(getpid(), SIGALRM, (union sigval){7});
    return sigwaitinfo(&alarms, &noted) == SIGALRM && noted.si_int == 7 && noted.si_pid == getpid();
}
PROBE(signal_outlasts_an_exec) {
    for (int i = 0, status; i < 20; i++) {
        pid_t child = fork();
        if (!child) _exit(execl("/bin/sleep", "sleep", "30", NULL));
        for (int calls = 0; calls < i % 4; calls++) getppid();
        if (kill(child, SIGTERM) || wait(&status) != child || status != SIGTERM) return false;
    }
    return true;
}
PROBE(terminal_stop_can_be_handled) {
    return note(SIGTSTP), raise(SIGTSTP), noted.si_signo == SIGTSTP;
}
