/* See task.h. */
#include "guest/server/task.h"

#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "base/unicode.h"

#define QUOTED_MAX 120 /* characters of a line */

void task_take_line(struct task *t, struct bytes line) {
    char text[TASK_LINE_MAX];
    text_fit(text, sizeof text, "%.*s", (int)line.size, (const char *)line.data);
    task_lines_add(&t->last, text);
    failure_take_line(&t->failure, line);
    assertion_take_line(&t->assertions, line);
}

bool task_is_missing(const struct task *t) {
    return t->code == EXIT_NOT_FOUND || t->code == EXIT_NOT_EXECUTABLE;
}

uint64_t task_origin(const struct task *t) {
    const struct assertion *a = &t->assertions.found;
    uint64_t place = a->place ? a->place : failure_hash(&t->failure);
    return hash_bytes(a->test, strlen(a->test), hash_fold(place, (uint64_t)t->code));
}

struct cause task_cause(const struct task *t) {
    return t->assertions.found.place ? t->assertions.found.cause : t->failure.cause;
}

void task_tell(const struct task *t, const char *remark, struct buffer *out) {
    const struct assertion *a = &t->assertions.found;
    const struct task_lines *quoted = a->reason.count ? &a->reason : &t->last;
    buffer_printf(out, "the command '%s' ", t->name);
    if (task_is_missing(t))
        buffer_printf(out, "cannot run: install the program, or correct its path");
    else if (t->ended)
        buffer_printf(out, "exited with code %d%s", t->code, remark);
    else
        buffer_printf(out, "has not ended%s", remark);
    if (a->reason.count && *a->test) {
        buffer_printf(out, ". In ");
        unicode_brief(out, bytes_text(a->test), QUOTED_MAX, 0);
    } else {
        buffer_printf(out, quoted->count ? ". It printed" : ". It printed nothing");
    }
    for (size_t i = 0; i < quoted->count; i++) {
        buffer_printf(out, i ? " | " : ": ");
        unicode_brief(out, bytes_text(quoted->all[i]), QUOTED_MAX, 0);
    }
}
