/* See task.h. */
#include "guest/server/task.h"

#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "base/unicode.h"

#define QUOTED_MAX 120 /* characters of a line */

static void keep_line(struct task_lines *lines, const char *text) {
    text += strspn(text, " \t\r");
    if (!*text) return;
    if (lines->count == TASK_LINES) memmove(lines->all, lines->all + 1, --lines->count * sizeof *lines->all);
    strcpy(lines->all[lines->count++], text);
}

/* pytest explains a failure in lines that begin with E, and ends with "FAILED file.py::test_name - summary". It
 * explains errors of fixtures before failures, but lists them after. */
void task_take_line(struct task *t, struct bytes line) {
    char text[TASK_LINE_MAX];
    const char *rest = text;
    text_fit(text, sizeof text, "%.*s", (int)line.size, (const char *)line.data);
    keep_line(&t->last, text);
    failure_take_line(&t->failure, line);
    bool explains = text_skip(&rest, "E  ");
    if (explains && !t->in_reason) t->reason.count = 0;
    if (explains && t->reason.count < TASK_LINES) keep_line(&t->reason, rest);
    t->in_reason = explains;
    bool failed = text_skip(&rest, "FAILED ");
    t->named = failed || (t->named && !explains);
    if (failed || (!t->named && text_skip(&rest, "ERROR ")))
        text_format(t->failed, sizeof t->failed, "%.*s", (int)strcspn(rest, " "), rest);
}

bool task_is_missing(const struct task *t) {
    return t->code == EXIT_NOT_FOUND || t->code == EXIT_NOT_EXECUTABLE;
}

uint64_t task_origin(const struct task *t) {
    size_t name = strstr(t->failed, "::") ? strlen(t->failed) : 0; /* a line of a log may begin with ERROR too */
    return hash_bytes(t->failed, name, hash_fold(failure_hash(&t->failure), (uint64_t)t->code));
}

void task_tell(const struct task *t, const char *remark, struct buffer *out) {
    const struct task_lines *quoted = t->reason.count ? &t->reason : &t->last;
    buffer_printf(out, "the command '%s' ", t->name);
    if (task_is_missing(t))
        buffer_printf(out, "cannot run: install the program, or correct its path");
    else if (t->ended)
        buffer_printf(out, "exited with code %d%s", t->code, remark);
    else
        buffer_printf(out, "has not ended%s", remark);
    if (t->reason.count && *t->failed) {
        buffer_printf(out, ". In ");
        unicode_brief(out, bytes_text(t->failed), QUOTED_MAX, 0);
    } else {
        buffer_printf(out, quoted->count ? ". It printed" : ". It printed nothing");
    }
    for (size_t i = 0; i < quoted->count; i++) {
        buffer_printf(out, i ? " | " : ": ");
        unicode_brief(out, bytes_text(quoted->all[i]), QUOTED_MAX, 0);
    }
}
