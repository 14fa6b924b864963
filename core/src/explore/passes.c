/* See passes.h. */
#include "explore/passes.h"

#include <string.h>

#include "base/text.h"
#include "cluster/json/values.h"
#include "cluster/specified.h"

bool passes_complete(const struct buffer *report) {
    json_t *root = text_to_json(report->data, report->size, 0, NULL);
    bool complete = json_is_true(json_object_get(root, "complete")) || json_is_true(json_object_get(root, "ok"));
    json_decref(root);
    return complete;
}

static const char *text_in(const json_t *root, const char *name) {
    return json_string_value(json_object_get(root, name));
}

static void add_text(json_t *root, const char *gap, const char *more) {
    struct buffer text = {0};
    buffer_printf(&text, "%s%s%s", text_in(root, "text"), gap, more);
    json_object_set_new(root, "text", json_string(buffer_text(&text)));
    buffer_free(&text);
}

static void take(json_t *first, json_t *second, const char *names) {
    const char *name;
    json_t *value;
    json_object_foreach(second, name, value) if (text_lists(names, name)) json_object_set(first, name, value);
}

static void add_cuts(json_t *cuts, const json_t *more) {
    for (size_t i = 0; i < json_array_size(more); i++) {
        size_t at = 0;
        while (at < json_array_size(cuts) && !json_equal(json_array_get(cuts, at), json_array_get(more, i))) at++;
        if (at == json_array_size(cuts)) json_array_append(cuts, json_array_get(more, i));
    }
}

/* The first pass has violated nothing. The figures are sums, except that a violation has the text of its own pass. */
static void join(json_t *first, json_t *second) {
    static const char *const tables[] = {"properties", "evidence", "judged"}, *const sums[] = {"states", "distinct"};
    for (size_t i = 0; i < 3; i++)
        json_object_update(json_object_get(first, tables[i]), json_object_get(second, tables[i]));
    for (size_t i = 0; i < 2; i++) {
        json_t *sum = json_object_get(first, sums[i]);
        json_integer_set(sum, json_integer_value(sum) + json_integer_value(json_object_get(second, sums[i])));
    }
    json_array_extend(json_object_get(first, "never"), json_object_get(second, "never"));
    add_cuts(json_object_get(first, "cut"), json_object_get(second, "cut"));
    if (json_object_get(second, "warnings")) take(first, second, "warnings");
    if (json_is_false(json_object_get(second, "complete"))) take(first, second, "complete");
    take(first, second, "seconds steps repeats_after violations confirmed");
    if (strcmp(text_in(second, "verdict"), "ok")) take(first, second, "verdict ok");
    if (strcmp(text_in(second, "verdict"), "violated"))
        add_text(first, "\n\nprogress: ", text_in(second, "text"));
    else
        take(first, second, "text");
}

void passes_join(const struct specification *s, uint64_t reached, const struct buffer *second, struct buffer *report) {
    json_t *root = text_to_json(report->data, report->size, 0, NULL), *warning;
    json_t *more = second->size ? text_to_json(second->data, second->size, 0, NULL) : NULL;
    uint64_t counts[CLAIMS_MAX];
    size_t i;
    if (more) join(root, more);
    for (i = 0; i < CLAIMS_MAX; i++) counts[i] = reached >> i & 1;
    bool violated = !strcmp(text_in(root, "verdict"), "violated");
    specified_add_sometimes(s, counts, violated ? NULL : "in this search", root);
    json_array_foreach(json_object_get(root, "warnings"), i, warning) add_text(root, "\n", json_string_value(warning));
    buffer_clear(report);
    print_value(root, JSON_INDENT(1), report);
    json_decref(more);
}
