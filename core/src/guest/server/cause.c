/* See cause.h. */
#include "guest/server/cause.h"

#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "base/unicode.h"

#define NUMERALS "0123456789"

/* The type is the last word before the message. A time or a thread may come before it, and Node's [CODE] after it. */
void cause_read_type(struct cause *c, const char *line) {
    *c->type = 0;
    for (size_t size; *(line += strspn(line, " \t\r")); line += size) {
        size = strcspn(line, " \t\r");
        bool last = line[size - 1] == ':';
        if (text_is_letter(*line) || *line == '_') text_format(c->type, sizeof c->type, "%.*s", (int)size - last, line);
        if (last) return;
    }
}

void cause_read_words(struct cause *c, const char *line) {
    size_t size = strcspn(line, VALUE_STARTS);
    while (size && strchr(" \t\r:-", line[size - 1])) size--;
    text_fit(c->type, sizeof c->type, "%.*s", (int)size, line);
}

/* A long path keeps its end. */
static void put_place(struct cause *c, const char *file, const char *end, const char *number) {
    const size_t most = sizeof c->place - sizeof ":1234567";
    if ((size_t)(end - file) > most) file = end - most;
    text_format(c->place, sizeof c->place, "%.*s:%.*s", (int)(end - file), file, (int)strspn(number, NUMERALS), number);
}

bool cause_is_in_stdlib(const char *frame) {
    if (strstr(frame, "-packages/")) return false;
    return strstr(frame, "/lib/python") || strstr(frame, "/lib64/python") || strstr(frame, "<frozen ");
}

void cause_read_inner_place(struct cause *c, const char *frame) {
    if (!c->outside_stdlib || !cause_is_in_stdlib(frame)) cause_read_place(c, frame);
}

void cause_read_place(struct cause *c, const char *frame) {
    static const char python[] = "\", line ";
    c->outside_stdlib = !cause_is_in_stdlib(frame);
    frame += strspn(frame, " \t");
    const char *end = strstr(frame, python);
    if (end && text_skip(&frame, "File \"") && end >= frame) return put_place(c, frame, end, end + strlen(python));
    text_skip(&frame, "at ");
    for (end = strchr(frame, ':'); end && !text_is_digit(end[1]);) end = strchr(end + 1, ':');
    if (!end) { /* such as a native method */
        text_format(c->place, sizeof c->place, "%s", frame);
        return;
    }
    const char *file = end;
    while (file > frame && !strchr(" (", file[-1])) file--;
    put_place(c, file, end, end + 1);
}

const char *cause_skip_margin(bool *in_group, const char *line) {
    const char *heading = strstr(line, "+ Exception Group Traceback");
    const char *mark = heading ? heading : line + strspn(line, " ");
    *in_group = heading || (*in_group && (*mark == '|' || *mark == '+'));
    return *in_group ? mark + 1 + (mark[1] == ' ') : line;
}
