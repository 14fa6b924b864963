/* See failure.h. */
#include "guest/server/failure.h"

#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"

#define SCANNED_MAX 1024 /* bytes of a line */
#define NUMERALS "0123456789"
#define LOWER_CASE "abcdefghijklmnopqrstuvwxyz"

static uint64_t first_word_of(const char *text) {
    text += strspn(text, " \t");
    return hash_bytes(text, strcspn(text, VALUE_STARTS ": "), 0);
}

/* The hash of the first "name.ending:12:", or 0. The cause gets that place. */
static uint64_t single_place_in(const char *text, struct cause *cause) {
    for (const char *dot = strchr(text, '.'); dot; dot = strchr(dot + 1, '.')) {
        const char *begin = dot;
        const char *end = dot + 1 + strspn(dot + 1, LOWER_CASE);
        if (end == dot + 1 || !text_skip(&end, ":") || !text_is_digit(*end)) continue;
        end += strspn(end, NUMERALS);
        while (begin > text && !strchr(" /", begin[-1])) begin--;
        if (*end != ':') continue;
        if (!*cause->place || !cause_is_in_stdlib(text)) cause_read_place(cause, begin);
        return hash_bytes(begin, (size_t)(end - begin), 0);
    }
    return 0;
}

static void begin_section(struct failure *f, const char *heading) {
    const char *name = heading + strspn(heading, "_ ");
    size_t size = strcspn(name, "[");
    while (size && strchr("_ ", name[size - 1])) size--;
    *f = (struct failure){.in_section = true};
    text_format(f->test, sizeof f->test, "%.*s", (int)size, name);
}

bool failure_ends_at(const struct failure *f, struct bytes line) {
    return *f->test && f->place && line.size >= 3 && memcmp(line.data, "___", 3) == 0;
}

/* pytest heads each failure with ___, explains it in lines that begin with E, and heads the rest with --- or ===. */
static void follow_pytest(struct failure *f, const char *text) {
    if (text_skip(&text, "___")) begin_section(f, text);
    if (text_skip(&text, "---") || text_skip(&text, "===")) f->captured = f->explained;
    if (f->explained || !text_skip(&text, "E  ")) return;
    f->explained = true;
    f->type = first_word_of(text);
    cause_read_type(&f->cause, f->type == first_word_of("assert") ? "AssertionError" : text);
}

/* Python prints the innermost frame last, and then the type. The others begin with the type and that frame. */
static void take_frame(struct failure *f, const char *frame) {
    f->in_python = strstr(frame, "File \"");
    if (!f->in_stack) f->cause = f->heading;
    if (!f->in_stack || f->in_python) cause_read_inner_place(&f->cause, frame);
}

void failure_take_line(struct failure *f, struct bytes line) {
    char whole[SCANNED_MAX];
    text_format(whole, sizeof whole, "%.*s", (int)line.size, (const char *)line.data);
    const char *text = cause_skip_margin(&f->in_group, whole);
    const char *rest = text + strspn(text, " \t\r");
    bool indented = rest > text;
    follow_pytest(f, whole);
    if (!*rest || f->captured) return;
    f->first_word = first_word_of(rest);
    f->words = hash_bytes(rest, strcspn(rest, VALUE_STARTS), 0);
    if (indented && (text_skip(&rest, "File \"") || text_skip(&rest, "at "))) {
        f->place = hash_bytes(rest, strlen(rest), f->in_stack ? f->place : 0);
        take_frame(f, text);
        f->in_stack = true;
    } else if (f->in_stack && !indented) {
        f->type = f->first_word;
        if (f->in_python) cause_read_type(&f->cause, text);
        f->in_stack = false;
    } else if (!f->in_stack) { /* pytest names the callers of a helper too */
        uint64_t place = single_place_in(rest, &f->cause);
        if (place) f->place = hash_fold(f->in_section ? f->place : 0, place);
    }
    if (!indented) cause_read_type(&f->heading, text);
}

uint64_t failure_hash(const struct failure *f) {
    return f->place ? hash_fold(hash_fold(f->place, f->type), f->first_word) : f->words;
}
