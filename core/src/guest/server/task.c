/* See task.h. */
#include "guest/server/task.h"

#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "base/unicode.h"

#define QUOTED_MAX 120 /* characters of a line */
#define CALLERS_MAX 3

/* Different hangs often wait in the same helper. Only the user's own files count, without their directories. */
static void add_caller(struct task *t, const char *frame) {
    struct cause caller = {0};
    cause_read_place(&caller, frame);
    if (!caller.outside_stdlib || strstr(frame, "-packages/") || !strstr(frame, ".py\"")) return;
    const char *slash = strrchr(caller.place, '/');
    size_t size = strlen(t->waits.place);
    text_format(t->waits.place + size, sizeof t->waits.place - size, ", %s %s", t->callers++ ? "from" : "called from",
                slash ? slash + 1 : caller.place);
}

/* faulthandler prints the main thread last, and its innermost frame first. */
static void take_dump_line(struct task *t, struct bytes line) {
    char text[CAUSE_LINE_MAX];
    const char *rest = text;
    text_format(text, sizeof text, "%.*s", (int)line.size, (const char *)line.data);
    if (strstr(text, "hread 0x")) {
        t->waits = (struct cause){0};
        t->callers = 0;
    }
    if (!text_skip(&rest, "  File \"")) return;
    if (t->waits.outside_stdlib) {
        if (t->callers < CALLERS_MAX) add_caller(t, text);
    } else if (!*t->waits.place || !cause_is_in_stdlib(text)) {
        cause_read_place(&t->waits, text);
    }
}

void task_take_line(struct task *t, struct bytes line) {
    char text[TASK_LINE_MAX];
    if (t->overdue) return take_dump_line(t, line);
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
    if (t->overdue) return hash_bytes(t->waits.place, strlen(t->waits.place), 0);
    uint64_t place = a->place ? a->place : failure_hash(&t->failure);
    return hash_bytes(a->test, strlen(a->test), hash_fold(place, (uint64_t)t->code));
}

/* A long test is cut off at an arbitrary place. */
struct cause task_cause(const struct task *t) {
    if (t->overdue) {
        struct cause cause = t->hung ? t->waits : (struct cause){0};
        cause_read_type(&cause, t->hung ? "hung" : "long");
        return cause;
    }
    if (t->assertions.found.place) return t->assertions.found.cause;
    const struct failure *f = &t->failure;
    struct cause cause = f->cause;
    if (!f->place && !*cause.type && t->last.count) cause_read_words(&cause, t->last.all[t->last.count - 1]);
    if (*f->test && f->place) text_fit(cause.place, sizeof cause.place, "%s in %s", f->cause.place, f->test);
    return cause;
}

void task_tell(const struct task *t, const char *remark, struct buffer *out) {
    const struct assertion *a = &t->assertions.found;
    buffer_printf(out, "the command '%s' ", t->name);
    if (task_is_missing(t))
        buffer_printf(out, "cannot run: install the program, or correct its path");
    else if (t->ended && !t->overdue)
        buffer_printf(out, "exited with code %d%s", t->code, remark);
    else
        buffer_printf(out, "has not ended%s", remark);
    if (*t->waits.place) buffer_printf(out, ". It waits at %s", t->waits.place);
    if (a->reason.count && *a->test) {
        buffer_printf(out, ". In ");
        unicode_brief(out, bytes_text(a->test), QUOTED_MAX, 0);
    } else {
        buffer_printf(out, t->last.count ? ". It printed" : ". It printed nothing");
    }
    task_quote(t, out);
}

void task_quote(const struct task *t, struct buffer *out) {
    const struct assertion *a = &t->assertions.found;
    const struct task_lines *quoted = a->reason.count ? &a->reason : &t->last;
    for (size_t i = 0; i < quoted->count; i++) {
        buffer_printf(out, i ? " | " : ": ");
        unicode_brief(out, bytes_text(quoted->all[i]), QUOTED_MAX, 0);
    }
}
