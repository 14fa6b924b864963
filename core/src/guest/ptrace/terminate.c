/* The graceful stop of a server. As with `docker stop`, only the main process of each command gets SIGTERM, and it must
 * stop its workers itself. The script of a node (guest/server/script.c) gives each command a shell in a new session:
 *
 *   script --> subshell --> sh -ec COMMAND --> server --> worker
 *                           SIGTERM            SIGTERM
 *
 * That shell survives the signal, unless the command has replaced it or its trap. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <unistd.h>

static bool is_command_shell(pid_t pid) {
    static const char start[] = "/bin/sh\0-ec";
    char arguments[sizeof start + 1] = "";
    return thread_report(pid, "cmdline", arguments, sizeof arguments) && memcmp(arguments, start, sizeof start) == 0;
}

static void terminate_children(struct tracer *p, pid_t parent) {
    for (size_t i = 0; i < p->process_count; i++) {
        struct process *child = p->processes[i];
        if (child->ended || child->parent != parent) continue;
        bool of_script = getsid(child->pid) == p->first.pid;
        if (of_script || is_command_shell(child->pid)) terminate_children(p, child->pid);
        child->terminated = !of_script && !kill(child->pid, SIGTERM);
    }
}

void terminate_begin(void *tracer) {
    struct tracer *p = tracer;
    p->terminating = p->signalled = true;
    terminate_children(p, p->first.pid);
    for (size_t i = 0; i < p->thread_count; i++) /* the script must start nothing more, and its end would kill all */
        if (p->threads[i]->id == p->first.pid) wait_begin(p, p->threads[i], WAIT_OTHERS, NEVER);
}

bool terminate_is_over(const struct tracer *p) {
    for (size_t i = 0; p->terminating && i < p->process_count; i++)
        if (p->processes[i]->terminated && !p->processes[i]->ended) return false;
    return p->terminating;
}
#endif
