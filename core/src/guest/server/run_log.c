/* See run_log.h. The exception of a stack trace is the line without indentation that is next to its frames: after them
 * in Python, and before them in Java, Node and Go. Rust names a panic in one line. */
#include "guest/server/run_log.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/text.h"
#include "base/unicode.h"

struct stack_reader {
    char before[TRACEBACK_TEXT_MAX]; /* the last line without indentation; "": frames have followed it */
    bool in_python;
};

void run_log_begin(struct run_log *log, const char *directory) {
    char *path = mem_format("%s/merged.log", directory);
    *log = (struct run_log){.file = *directory ? os_open(path, OS_REPLACE, OS_PUBLIC) : -1};
    if (*directory && log->file < 0) warning_set("%.300s cannot be written: %s", path, strerror(errno));
    free(path);
}

void run_log_keep(struct run_log *log, int64_t time, uint16_t host, const char *task, struct bytes line) {
    log->full |= log->text.size + log->count * sizeof *log->lines > (size_t)RUN_LOG_MIB << 20;
    if (log->full || log->file < 0) return;
    log->lines = mem_grow(log->lines, &log->capacity, log->count + 1, sizeof *log->lines);
    log->lines[log->count++] = (struct logged_line){time, (uint32_t)log->text.size, line.size, host, task};
    buffer_append(&log->text, line.data, line.size);
}

static bool is_same_exception(const char *a, const char *b) {
    size_t size = strcspn(a, ":");
    return size == strcspn(b, ":") && strncmp(a, b, size) == 0;
}

static void count_traceback(struct run_log *log, int64_t time, uint16_t node, const char *text) {
    size_t i = 0;
    while (i < log->traceback_count && !is_same_exception(log->tracebacks[i].text, text)) i++;
    if (i == TRACEBACKS_MAX || log->tracebacks[i].count++) return;
    log->traceback_count++;
    log->tracebacks[i].time = time;
    log->tracebacks[i].node = node;
    text_fit(log->tracebacks[i].text, TRACEBACK_TEXT_MAX, "%s", text);
}

void run_log_scan(struct run_log *log, int64_t time, uint16_t node, struct bytes line) {
    char text[TRACEBACK_TEXT_MAX];
    log->readers = mem_reach(log->readers, &log->reader_count, &log->reader_capacity, node + 1U, sizeof *log->readers);
    struct stack_reader *r = &log->readers[node];
    text_fit(text, sizeof text, "%.*s", (int)line.size, (const char *)line.data);
    const char *rest = text + strspn(text, " \t");
    bool indented = rest > text;
    bool is_frame = indented ? text_skip(&rest, "at ") : text_skip(&rest, "goroutine ") && strstr(rest, "[running");
    if (is_frame && !r->in_python) {
        if (*r->before) count_traceback(log, time, node, r->before);
        *r->before = 0;
    } else if (indented) {
        r->in_python |= text_skip(&rest, "File \"") && strstr(r->before, "Traceback (most recent call last)");
    } else if (r->in_python || (text_skip(&rest, "thread '") && strstr(rest, " panicked at "))) {
        count_traceback(log, time, node, text);
        *r = (struct stack_reader){0};
    } else if (!text_skip(&rest, "Caused by: ") && !text_skip(&rest, "[signal ") &&
               !text_skip(&rest, "stack backtrace:")) {
        memcpy(r->before, text, sizeof text);
    }
}

void run_log_free(struct run_log *log) {
    if (log->file >= 0) os_close(log->file);
    free(log->lines);
    free(log->readers);
    free(log->warning);
    free(log->unclean_stop);
    buffer_free(&log->text);
}
