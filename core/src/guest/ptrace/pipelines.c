/* A pipeline has the exit code of its last stage, so `pytest | tee log` succeeds even if pytest fails. This file finds
 * such failures. It only observes, so it changes no run.
 *
 * A stage is a child of the command's shell that makes a pipe its standard input or output. Stages begin and end in any
 * order, so they are matched when the shell ends. Scripts are left out: many belong to tools, and ignore failures on
 * purpose. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHELL_CODE(signal) (128 + (signal))

struct pipe_stage {
    pid_t shown;    /* grows from left to right */
    ino_t pipes[2]; /* its first standard input and output that were pipes; or 0 */
    bool succeeded;
    struct hidden_failure failure;
};

static struct process *living_parent(const struct tracer *p, const struct process *child) {
    for (size_t i = 0; i < p->processes.count; i++)
        if (p->processes.at[i]->pid == child->parent && !p->processes.at[i]->ended) return p->processes.at[i];
    return NULL;
}

static struct pipe_stage *find_stage(const struct process *shell, const struct process *child) {
    for (size_t i = 0; shell && i < shell->stages.count; i++)
        if (shell->stages.at[i].shown == child->shown) return &shell->stages.at[i];
    return NULL;
}

void pipeline_note_dup(struct tracer *p, const struct process *process, int from, int to) {
    struct process *shell = living_parent(p, process);
    char path[64];
    struct stat file;
    if (!shell || (to != STDIN_FILENO && to != STDOUT_FILENO) || !is_command_shell(process->pid)) return;
    text_format(path, sizeof path, "/proc/%d/fd/%d", process->pid, from);
    if (stat(path, &file) != 0 || !S_ISFIFO(file.st_mode)) return;
    struct pipe_stage *stage = find_stage(shell, process);
    if (!stage) {
        stage = array_add(&shell->stages);
        *stage = (struct pipe_stage){.shown = process->shown};
    }
    if (!stage->pipes[to]) stage->pipes[to] = file.st_ino;
}

static const struct pipe_stage *next_stage(const struct process *shell, const struct pipe_stage *stage) {
    for (size_t i = 0; stage->pipes[STDOUT_FILENO] && i < shell->stages.count; i++) {
        const struct pipe_stage *other = &shell->stages.at[i];
        if (other->shown > stage->shown && other->pipes[STDIN_FILENO] == stage->pipes[STDOUT_FILENO]) return other;
    }
    return NULL;
}

static bool hides_failure(const struct process *shell, const struct pipe_stage *stage) {
    if (!stage->failure.code || stage->failure.code == SHELL_CODE(SIGPIPE)) return false;
    for (const struct pipe_stage *next = stage; next; next = next_stage(shell, next)) stage = next;
    return stage->succeeded;
}

void pipeline_note_end(struct tracer *p, const struct process *process, int status) {
    for (size_t i = 0; i < process->stages.count; i++)
        if (hides_failure(process, &process->stages.at[i])) *p->hidden = process->stages.at[i].failure;
    struct pipe_stage *stage = find_stage(living_parent(p, process), process);
    if (!stage) return;
    stage->failure.code = WIFSIGNALED(status) ? SHELL_CODE(WTERMSIG(status)) : WEXITSTATUS(status);
    stage->succeeded = !stage->failure.code;
    text_format(stage->failure.program, sizeof stage->failure.program, "%s", thread_name(process->pid).text);
}
#endif
