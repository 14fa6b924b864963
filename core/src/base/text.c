/* See text.h. The thread that asks has the "C" locale for the length of one call; other threads, and what runs before
 * and after, keep theirs. */
#include "base/text.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/os/os.h"
#include "base/unicode.h"

static const struct plural_mark {
    const char *mark, *plural, *singular;
} plural_marks[] = {
    {"(s)", "s", ""}, {"(es)", "es", ""}, {"(ies)", "ies", "y"}, {"(are)", "are", "is"}, {"(were)", "were", "was"}, {0},
};

/* The first mark in the text, and in *at its place. NULL: the text has no mark. */
static const struct plural_mark *plural_find(const char *text, size_t *at) {
    for (const char *open = text; (open = strchr(open, '(')); open++) {
        *at = (size_t)(open - text);
        for (const struct plural_mark *m = plural_marks; m->mark; m++)
            if (!strncmp(open, m->mark, strlen(m->mark))) return m;
    }
    return NULL;
}

static void plural_replace(char *place, const struct plural_mark *m, bool singular) {
    const char *form = singular ? m->singular : m->plural, *rest = place + strlen(m->mark);
    while (*form) *place++ = *form++;
    memmove(place, rest, strlen(rest) + 1);
}

void text_inflect(char *text, bool singular) {
    size_t at;
    for (const struct plural_mark *m; (m = plural_find(text, &at));) plural_replace(text + at, m, singular);
}

__attribute__((format(printf, 3, 0))) static int print_plain(char *out, size_t size, const char *format, va_list args) {
    va_list own;
    va_copy(own, args);
    void *before = os_locale_enter();
    int length = vsnprintf(out, size, format, own);
    os_locale_leave(before);
    va_end(own);
    return length;
}

/* Whether the last number that the format prints is 1. */
__attribute__((format(printf, 1, 0))) static bool counts_one(const char *format, va_list args) {
    int end = print_plain(NULL, 0, format, args);
    if (end <= 0) return false;
    char *text = mem_alloc((size_t)end + 1);
    print_plain(text, (size_t)end + 1, format, args);
    while (end && !text_is_digit(text[end])) end--;
    bool one = text[end] == '1' && (!end || !strchr("0123456789.", text[end - 1]));
    free(text);
    return one;
}

/* Marks are replaced in the format, so a user's text among the arguments stays as it is. */
int text_print(char *out, size_t size, const char *format, va_list args) {
    size_t at;
    if (!plural_find(format, &at)) return print_plain(out, size, format, args);
    char *inflected = mem_string(format);
    for (const struct plural_mark *m; (m = plural_find(inflected, &at));) {
        inflected[at] = 0;
        plural_replace(inflected + at, m, counts_one(inflected, args));
    }
    int length = print_plain(out, size, inflected, args);
    free(inflected);
    return length;
}

double text_real(const char *text, char **end) {
    void *before = os_locale_enter();
    double value = strtod(text, end);
    os_locale_leave(before);
    return value;
}

struct json_t *text_to_json(const void *text, size_t size, size_t flags, struct json_error_t *e) {
    struct buffer room = {0};
    struct bytes utf8 = bytes_of((const uint8_t *)(text ? text : ""), size);
    unicode_decode(utf8, OS_UTF_8, &room, &utf8,
                   NULL); /* undecodable text is not JSON either, and the parser says where */
    void *before = os_locale_enter();
    json_t *value = json_loadb((const char *)utf8.data, utf8.size, flags, e);
    os_locale_leave(before);
    buffer_free(&room);
    return value;
}

char *text_of_json(const struct json_t *value, size_t flags) {
    void *before = os_locale_enter();
    char *text = json_dumps(value, flags);
    os_locale_leave(before);
    return text;
}

bool text_skip(const char **at, const char *word) {
    bool there = !strncmp(*at, word, strlen(word));
    if (there) *at += strlen(word);
    return there;
}

bool text_number(const void *text, size_t size, double *number) {
    char copy[64], *end;
    if (!size || size >= sizeof copy) return false;
    memcpy(copy, text, size);
    copy[size] = 0;
    if (strspn(copy, "0123456789+-.eE") < size) return false;
    *number = text_real(copy, &end);
    return !*end && *number - *number == 0;
}
