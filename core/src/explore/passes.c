/* See passes.h. */
#include "explore/passes.h"

#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "cluster/returned.h"
#include "explore/findings.h"

static void add_text(json_t *root, const char *gap, const char *more) {
    struct buffer text = {0};
    buffer_printf(&text, "%s%s%s", text_at(root, "text"), gap, more);
    put_text(root, "text", buffer_text(&text));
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
    put_int(first, "states", whole_at(first, "states") + whole_at(second, "states"));
    put_int(first, "distinct", whole_at(first, "distinct") + whole_at(second, "distinct"));
    json_array_extend(json_object_get(first, "never"), json_object_get(second, "never"));
    add_cuts(json_object_get(first, "cut"), json_object_get(second, "cut"));
    if (json_object_get(second, "warnings")) take(first, second, "warnings");
    if (json_is_false(json_object_get(second, "complete"))) take(first, second, "complete");
    take(first, second, "seconds steps repeats_after violations confirmed");
    if (strcmp(text_at(second, "verdict"), "ok")) take(first, second, "verdict ok");
    if (strcmp(text_at(second, "verdict"), "violated"))
        add_text(first, "\n\nprogress: ", text_at(second, "text"));
    else
        take(first, second, "text");
}

void passes_join(const struct specification *s, const struct claims_heard *h, struct pass *first,
                 const struct pass *second) {
    json_t *root = first->report, *warning;
    uint64_t tally[TALLY_SIZE] = {0};
    size_t i;
    VERDICTS_EACH(p, &second->verdicts) verdicts_put(&first->verdicts, p);
    findings_report(&first->verdicts, root);
    if (second->report) join(root, second->report);
    for (uint64_t left = returned_wavering(s, h) & ~s->lenient & ~s->affirms; left; left &= left - 1) {
        if (!json_object_get(root, "wavering")) json_object_set_new(root, "wavering", json_array());
        json_array_append_new(json_object_get(root, "wavering"), words_value(s->claims[__builtin_ctzll(left)].name));
    }
    returned_tally(s, h, tally);
    returned_report(s, tally, verdicts_first(&first->verdicts) ? NULL : "in this search", root);
    json_array_foreach(json_object_get(root, "warnings"), i, warning) add_text(root, "\n", text_of(warning));
}
