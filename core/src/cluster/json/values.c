#include "cluster/json/values.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

const char *verdict_name(unsigned v) {
    switch ((qrt_verdict)v) {
    case QRT_VERDICT_OK: return "ok";
    case QRT_VERDICT_VIOLATED: return "violated";
    case QRT_VERDICT_UNKNOWN: return "unknown";
    case QRT_VERDICT_STUCK: return "stuck";
    case QRT_VERDICT_DIFFERS: return "differs";
    }
    return "unknown";
}

json_t *text_value(struct bytes b) {
    json_t *plain = json_stringn((const char *)b.data, b.size);
    if (plain) return plain;
    struct buffer out = {0};
    for (uint32_t i = 0; i < b.size; i++) {
        if (b.data[i] < 0x80)
            buffer_append(&out, &b.data[i], 1);
        else
            buffer_printf(&out, "\\x%02x", b.data[i]);
    }
    plain = json_stringn((const char *)out.data, out.size);
    buffer_free(&out);
    return plain;
}

json_t *words_value(const char *text) {
    return text_value(bytes_text(text));
}

json_t *seconds_value(int64_t ns) {
    return json_real((double)ns / 1e9);
}

json_t *hash_value(uint64_t hash) {
    char text[20];
    snprintf(text, sizeof text, "%016" PRIx64, hash);
    return json_string(text);
}

uint64_t hash_at(const json_t *object, const char *name) {
    const char *text = json_string_value(json_object_get(object, name));
    return text ? strtoull(text, NULL, 16) : 0;
}

void add_options(json_t *out, const struct option_table *table, const void *values, bool (*wanted)(const char *name)) {
    struct buffer text = {0};
    for (const struct option_spec *s = table->specs; s && s->name; s++) {
        if (wanted && !wanted(s->name)) continue;
        buffer_clear(&text);
        option_print(s, values, &text);
        json_object_set_new(out, s->name, text_value(bytes_of(text.data, text.size)));
    }
    buffer_free(&text);
}

void add_build(json_t *report) {
    extern const char build_commit[]; /* cmake/commit.cmake */
    json_object_set_new(report, "version", json_string(version_text()));
    json_object_set_new(report, "commit", json_string(build_commit));
}

void print_value(json_t *root, size_t flags, struct buffer *out) {
    char *text = text_of_json(root, flags);
    buffer_append(out, text, strlen(text));
    free(text);
    json_decref(root);
}

const char *dump_value(json_t *root, struct buffer *out, int digits) {
    buffer_clear(out);
    print_value(root, JSON_INDENT(1) | JSON_REAL_PRECISION((size_t)digits), out);
    return buffer_text(out);
}

void worsen(enum verdict *whole, enum verdict one) {
    if (one == VERDICT_VIOLATED || *whole == VERDICT_OK) *whole = *whole == VERDICT_VIOLATED ? *whole : one;
}
