/* A command of a description that runs to its end, and what a verdict quotes of its output. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "guest/process/child.h"
#include "guest/server/assertion.h"
#include "guest/server/failure.h"

#define EXIT_NOT_EXECUTABLE 126 /* exit codes of the shell */
#define EXIT_NOT_FOUND 127
#define SIGNALLED 128 /* the shell adds a signal to this exit code */

struct task {
    const char *name, *command; /* NULL: the computer has no task */
    bool ended;
    int code;
    char answer[TASK_LINE_MAX]; /* of the command `leader` */
    struct task_lines last;     /* of its output */
    struct assertion_reader assertions;
    struct failure failure;
    struct hidden_failure hidden;
    bool overdue,
        hung; /* of a test: its time is up, so its further output is a dump of stacks; it had stalled by then */
    struct cause waits; /* its place in that dump */
    unsigned callers;   /* that this place names */
};

void task_take_line(struct task *t, struct bytes line); /* of its output */
bool task_is_missing(const struct task *t);             /* the shell could not run a program */
uint64_t task_origin(const struct task *t); /* the hash of its exit code, its failed test, and where that failed */
struct cause task_cause(const struct task *t);
/* Appends a sentence: "the command 'init' exited with code 1: ...". `remark` stands before the quoted output. */
void task_tell(const struct task *t, const char *remark, struct buffer *out);
void task_quote(const struct task *t, struct buffer *out); /* appends only ": " and the quoted output */
