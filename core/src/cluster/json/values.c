#include "cluster/json/values.h"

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
    put_text(report, "version", version_text());
    put_text(report, "commit", build_commit);
}
