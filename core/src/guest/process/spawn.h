/* Starts a program in a session of its own, and ties its life to ours. */
#pragma once

#include <sys/types.h>

#include "guest/process/child.h"

#define SPAWN_CLOSE_ON_EXEC 4 /* CLOSE_RANGE_CLOEXEC, which old headers lack */
#define SPAWN_EXTRA 99        /* the descriptor under which the program gets spawn.extra */
#define SPAWN_MARK 0x71727421 /* a fourth argument of our own execve, which no filter may stop: nothing traces it yet */

struct spawn {
    const struct child_config *config; /* NULL: the child only calls `prepare`, and exits */
    const int *files;                  /* its standard input, output and error */
    int extra;                         /* -1: none */
    /* Called in the child before the program; may be NULL. It shares our memory, so it may only make system calls.
     * False with errno. */
    bool (*prepare)(const void *context);
    const void *context;
};

struct spawned {
    pid_t pid;       /* also the id of its process group */
    int lifeline[2]; /* when these close, the kernel kills the process group */
};

qrt_status spawn(const struct spawn *how, struct spawned *out, struct error *e);
/* Closes a descriptor whose end a program can see. A child that another thread is starting has a copy of it until its
 * exec, so this waits for that. Otherwise real time would decide when the program sees the end. */
void close_for_good(int fd);
/* Kills the process group. The caller reaps it. */
void spawned_kill(struct spawned *s);
/* Says how a process has ended. status: of waitpid. */
void spawned_ended(int status, struct error *e);
