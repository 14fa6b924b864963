/* Runtimes for which fewer calls must stop. These change the word of a futex before they wake it, so a look finds the wake.
 * They also read the clock in a loop that polls an epoll, so the end of the slice stops that loop. Any other program gains
 * FEATURE_WAKES and FEATURE_POLLS at its first stop, and is only slower. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <limits.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MONITOR_NAP_NS (20 * MICROSECOND) /* its first */
#define MONITOR_REST_NS (100 * MILLISECOND)
#define NODE_BYTES_MIN 30000000 /* a user's own program is often called node too */

enum runtime runtime_of(pid_t pid) {
    static const char go_note[] = "\4\0\0\0Go\0"; /* the type and the name of the note with Go's build id */
    char head[4096 + 1] = "", link[64], path[PATH_MAX] = "";
    if (thread_report(pid, "exe", head, sizeof head) && mem_find(head, sizeof head, go_note, sizeof go_note))
        return RUNTIME_GO;
    text_format(link, sizeof link, "/proc/%d/exe", pid);
    const char *name = readlink(link, path, sizeof path - 1) > 0 ? strrchr(path, '/') : NULL;
    if (name && !strncmp(name, "/python3", strlen("/python3"))) return RUNTIME_LOOP;
    struct stat s;
    if (!strcmp(path, "/usr/bin/node")) return RUNTIME_LOOP; /* it may be small, and have its code in a library */
    return name && !strcmp(name, "/node") && !stat(link, &s) && s.st_size > NODE_BYTES_MIN ? RUNTIME_LOOP
                                                                                           : RUNTIME_OTHER;
}

/* ---- Go ---- */

/* The monitor takes a processor from a thread that blocks in a call, so that other goroutines can run. While another
 * processor is idle, nothing waits for that, and the monitor rests. It would cause half of all stops. */
static void time_monitor(const struct tracer *p, struct thread *monitor) {
    if (monitor->process->idles) {
        monitor->deadline = monitor->since + MONITOR_REST_NS;
        monitor->slack = QRT_SECOND;
    } else if (monitor->slack > IDLE_MAX_NS) {
        monitor->deadline = p->clock->now + MILLISECOND;
        monitor->slack = IDLE_MAX_NS - MILLISECOND;
    }
}

/* A worker is woken only with a processor. If it then parks, it has found no work and left that processor idle. */
void go_wait_begins(struct tracer *p, struct thread *t) {
    int64_t nap = t->wait == WAIT_SLEEP ? t->deadline - p->clock->now : NEVER;
    bool parks = t->wait == WAIT_FUTEX || call_of(t) == SYS_epoll_pwait;
    if (nap < MONITOR_NAP_NS) { /* before it takes a goroutine from another worker; a message waits for that */
        t->slack = 0;
        return;
    }
    t->monitor |= nap == MONITOR_NAP_NS && !t->since; /* that is its first wait */
    t->since = p->clock->now;
    if (!t->monitor) t->process->idles = parks && (t->woken || t->process->idles);
    t->woken = false;
    for (size_t i = 0; i < p->threads.count; i++)
        if (p->threads.at[i]->monitor && p->threads.at[i]->wait == WAIT_SLEEP) time_monitor(p, p->threads.at[i]);
}
#endif
