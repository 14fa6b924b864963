#ifdef __linux__
#include "guest/process/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/linux.h"

static pthread_mutex_t starting = PTHREAD_MUTEX_INITIALIZER; /* held while a child has copies of our descriptors */

static void renew_lock(void) {
    pthread_mutex_init(&starting, NULL);
}

static void guard_forks(void) {
    pthread_atfork(NULL, NULL, renew_lock);
}

void close_for_good(int fd) {
    pthread_mutex_lock(&starting);
    close(fd);
    pthread_mutex_unlock(&starting);
}

/* The kernel's own calls, because a sanitizer's wrappers would change the memory that we share with the child. */
static void reset_signals(void) {
    const uint64_t standard[4] = {0}, none = 0;
    for (int number = 1; number < NSIG; number++) syscall(SYS_rt_sigaction, number, standard, NULL, sizeof none);
    syscall(SYS_rt_sigprocmask, SIG_SETMASK, &none, NULL, sizeof none);
}

static bool pass_files(const struct spawn *how) {
#ifdef SYS_close_range
    syscall(SYS_close_range, 3, ~0u, SPAWN_CLOSE_ON_EXEC);
#endif
    for (int i = 0; i < 3; i++)
        if (dup2(how->files[i], i) < 0) return false;
    return how->extra < 0 || (dup2(how->extra, SPAWN_EXTRA) >= 0 && !fcntl(SPAWN_EXTRA, F_SETFD, 0));
}

/* If the program cannot be executed, `report` and `number` both take the error: a tracer's filter may refuse the write,
 * and a sanitizer's vfork may share no memory. */
static _Noreturn void become_program(const struct spawn *how, pid_t parent, int report, volatile int *number) {
    const struct child_config *c = how->config;
    if (report == SPAWN_EXTRA) report = fcntl(report, F_DUPFD_CLOEXEC, SPAWN_EXTRA + 1);
    setsid(); /* Ctrl-C reaches only us */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1);
    prctl(PR_CAPBSET_DROP, CAP_SYS_TIME); /* so root cannot set the clock in real time either, nor through /dev/rtc */
    reset_signals();
    if ((!c || (pass_files(how) && !chdir(c->folder))) && (!how->prepare || how->prepare(how->context))) {
        if (!c) _exit(0);
        syscall(SYS_execve, c->path, c->arguments, c->environment, SPAWN_MARK);
    }
    int error = errno;
    *number = error;
    _exit(write(report, &error, sizeof error) < 0);
}

/* Unlike fork, vfork takes no longer in a large process. */
static __attribute__((noinline)) pid_t start(const struct spawn *how, int report, volatile int *number) {
    pid_t parent = getpid(), pid = vfork();
    if (pid == 0) become_program(how, parent, report, number);
    return pid;
}

/* When one end of a pipe closes, the kernel signals the owner of the other end. That also happens if we are killed, and
 * it reaches the program's own children, which a death signal does not. */
static void tie(struct spawned *s) {
    if (pipe2(s->lifeline, O_CLOEXEC)) return;
    for (int i = 0; i < 2; i++) {
        fcntl(s->lifeline[i], F_SETOWN, -s->pid);
        fcntl(s->lifeline[i], F_SETSIG, SIGKILL);
        fcntl(s->lifeline[i], F_SETFL, O_ASYNC);
    }
}

static qrt_status refuse(const struct child_config *c, int number, struct error *e) {
    if (!c) return error_set(e, QRT_EIO, "%s", strerror(number));
    const char *advice = number == ENOEXEC  ? "; build it for this system and processor"
                         : number == ENOENT ? "; if the file exists, its first line names a missing interpreter"
                                            : "";
    bool exhausted = number == EAGAIN || number == ENOMEM || number == EMFILE || number == ENFILE;
    return error_set(e, exhausted ? QRT_EIO : QRT_EINVAL, "cannot start %.300s: %s%s", c->path, strerror(number),
                     advice);
}

static qrt_status spawn_alone(const struct spawn *how, struct spawned *out, struct error *e) {
    int report[2], number = 0;
    *out = (struct spawned){0, {-1, -1}};
    if (pipe2(report, O_CLOEXEC)) return refuse(how->config, errno, e);
    report[1] = file_high(report[1]);
    pid_t pid = start(how, report[1], &number);
    if (pid < 0) number = errno;
    close(report[1]);
    while (pid > 0 && read(report[0], &number, sizeof number) < 0 && errno == EINTR) continue;
    close(report[0]);
    while (number && pid > 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR) continue;
    if (number) return refuse(how->config, number, e);
    out->pid = pid;
    if (how->config) tie(out);
    return QRT_OK;
}

qrt_status spawn(const struct spawn *how, struct spawned *out, struct error *e) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, guard_forks);
    pthread_mutex_lock(&starting);
    qrt_status s = spawn_alone(how, out, e);
    pthread_mutex_unlock(&starting);
    return s;
}

/* The lifeline names the group itself, not its number. So it cannot hit another process that has got that number. */
void spawned_kill(struct spawned *s) {
    if (s->lifeline[0] < 0) kill(-s->pid, SIGKILL);
    if (s->lifeline[0] >= 0 && write(s->lifeline[1], "", 1) < 0) kill(-s->pid, SIGKILL);
    for (int i = 0; i < 2; i++)
        if (s->lifeline[i] >= 0) close(s->lifeline[i]);
}

void spawned_ended(int status, struct error *e) {
    static const char *const names[] = {[SIGILL] = " (SIGILL)",   [SIGABRT] = " (SIGABRT)", [SIGBUS] = " (SIGBUS)",
                                        [SIGFPE] = " (SIGFPE)",   [SIGKILL] = " (SIGKILL)", [SIGSEGV] = " (SIGSEGV)",
                                        [SIGALRM] = " (SIGALRM)", [SIGTERM] = " (SIGTERM)"};
    int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    const char *name = number < (int)(sizeof names / sizeof *names) && names[number] ? names[number] : "";
    if (number)
        error_set(e, QRT_ECLOSED, "was killed by signal %d%s", number, name);
    else
        error_set(e, QRT_ECLOSED, "exited with code %d, but a node must run until the test ends", WEXITSTATUS(status));
}
#endif
