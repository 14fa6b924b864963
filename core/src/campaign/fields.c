#include "campaign/fields.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/option.h"
#include "base/text.h"

qrt_status fields_read(struct fields *f, struct bytes text, const char *const *known, size_t count) {
    json_error_t je;
    const char *name;
    json_t *value;
    f->root = text_to_json(text.data, text.size, JSON_REJECT_DUPLICATES, &je);
    if (!f->root)
        return error_set(f->e, QRT_EPARSE, "the %s is not valid JSON: %s, line %d, column %d", f->of, je.text, je.line,
                         je.column);
    if (!json_is_object(f->root)) return error_set(f->e, QRT_EPARSE, "a %s must be a JSON object", f->of);
    json_object_foreach(f->root, name, value) {
        bool found = false;
        for (size_t i = 0; i < count; i++) found = found || !strcmp(name, known[i]);
        if (!found)
            return error_set(f->e, QRT_EOPTION, "a %s has no field '%.60s'%s", f->of, name,
                             option_hint(name, known, count, ""));
    }
    return QRT_OK;
}

qrt_status field_number(const struct fields *f, const char *name, uint64_t standard, uint64_t low, uint64_t high,
                        uint64_t *out) {
    json_t *v = json_object_get(f->root, name);
    *out = standard;
    if (!v) return QRT_OK;
    if (!json_is_integer(v)) return error_set(f->e, QRT_ETYPE, "a %s's %s is a whole number", f->of, name);
    if (json_integer_value(v) < 0 || (uint64_t)json_integer_value(v) < low || (uint64_t)json_integer_value(v) > high)
        return error_set(f->e, QRT_ERANGE, "a %s's %s lies between %llu and %llu", f->of, name, (unsigned long long)low,
                         (unsigned long long)high);
    *out = (uint64_t)json_integer_value(v);
    return QRT_OK;
}

qrt_status field_text(const struct fields *f, const char *name, char *out, size_t size) {
    json_t *v = json_object_get(f->root, name);
    *out = 0;
    if (!v || json_is_null(v)) return QRT_OK;
    if (!json_is_string(v) || json_string_length(v) >= size)
        return error_set(f->e, QRT_ETYPE, "a %s's %s is a short text", f->of, name);
    snprintf(out, size, "%s", json_string_value(v));
    return QRT_OK;
}

qrt_status field_plan(const struct fields *f, uint16_t nodes, struct plan *plan, const struct plan **given) {
    const json_t *v = json_object_get(f->root, "plan");
    *given = NULL;
    if (!v || json_is_null(v)) return QRT_OK;
    char *text = text_of_json(v, JSON_ENCODE_ANY);
    qrt_status s = plan_parse(plan, bytes_text(text), nodes, f->e);
    free(text);
    *given = plan;
    return s;
}

static uint16_t most_of(const json_t *root, const char *option) {
    const json_t *given = json_object_get(json_object_get(root, "options"), option);
    size_t count = json_is_array(given) ? json_array_size(given) : 1;
    long long most = 0;
    for (size_t i = 0; i < count; i++) {
        const char *text = json_string_value(json_is_array(given) ? json_array_get(given, i) : given);
        long long nodes = text ? atoll(text) : 0;
        if (nodes > most && nodes <= FAULT_NODES_MAX) most = nodes;
    }
    return (uint16_t)most;
}

uint16_t fields_other_nodes(const json_t *root) {
    return (uint16_t)(most_of(root, "spares") + most_of(root, "witnesses"));
}
