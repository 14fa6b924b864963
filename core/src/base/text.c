/* See text.h. The thread that asks has the "C" locale for the length of one call; other threads, and what runs before
 * and after, keep theirs. */
#include "base/text.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/os.h"
#include "base/unicode.h"

int text_print(char *out, size_t size, const char *format, va_list args) {
    void *before = os_locale_enter();
    int length = vsnprintf(out, size, format, args);
    os_locale_leave(before);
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
    unicode_decode(utf8, &room, &utf8, NULL); /* undecodable text is not JSON either, and the parser says where */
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
