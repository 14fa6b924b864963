/* See json.h. */
#include "client/rpc/json.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"

#define MARK "\"\\u0001#" /* begins the string of a large number */
#define FLAGS (JSON_DECODE_ANY | JSON_ALLOW_NUL)

/* The length of the string or number at the beginning, or else 1. */
static size_t token_size(const char *at) {
    size_t size = 1;
    if (*at != '"') return *at == '-' || text_is_digit(*at) ? strspn(at, "+-.0123456789eE") : 1;
    while (at[size] && at[size] != '"') size += at[size] == '\\' && at[size + 1] ? 2 : 1;
    return size + (at[size] == '"');
}

static bool is_large(const char *token, size_t size) {
    const char *largest = *token == '-' ? "-9223372036854775808" : "9223372036854775807";
    if (strspn(token, "-0123456789") != size) return false;
    return size > strlen(largest) || (size == strlen(largest) && memcmp(token, largest, size) > 0);
}

json_t *rpc_parse(struct bytes text) {
    json_error_t e;
    json_t *value = text.size ? text_to_json(text.data, text.size, FLAGS, &e) : NULL;
    if (value || !text.size || json_error_code(&e) != json_error_numeric_overflow) return value;
    scoped_buffer copy = {}, marked = {};
    buffer_append(&copy, text.data, text.size);
    for (const char *at = buffer_text(&copy); *at;) {
        size_t size = token_size(at);
        buffer_printf(&marked, is_large(at, size) ? MARK "%.*s\"" : "%.*s", (int)size, at);
        at += size;
    }
    value = text_to_json(marked.data, marked.size, FLAGS, &e);
    return value;
}

void rpc_print(const json_t *value, struct buffer *out) {
    char *text = text_of_json(value ? value : json_null(), JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);
    const char *at = text;
    for (size_t size; strstr(at, MARK); at += size) {
        size = token_size(at);
        bool large = !strncmp(at, MARK, strlen(MARK)) && is_large(at + strlen(MARK), size - strlen(MARK) - 1);
        buffer_append(out, large ? at + strlen(MARK) : at, large ? size - strlen(MARK) - 1 : size);
    }
    buffer_append(out, at, strlen(at));
    free(text);
}

json_t *rpc_numbered(const char *prefix, int64_t number) {
    char text[40];
    text_format(text, sizeof text, "%s%lld", prefix, (long long)number);
    return json_string(text);
}
