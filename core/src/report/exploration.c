/* What a search has found. Its `text` has the steps as indented lines; a notebook shows them as a table. */
#include <string.h>

#include "report/report.h"
#include "report/words.h"

static void write_steps(struct sheet *s, const json_t *steps) {
    size_t i;
    json_t *step;
    sheet_table(s, 3);
    sheet_cell(s, "step");
    sheet_cell(s, "what happens");
    sheet_cell(s, "what the node does");
    json_array_foreach(steps, i, step) {
        const json_t *then = json_object_get(step, "then");
        struct buffer does = {0};
        for (size_t k = 0; k < json_array_size(then); k++)
            buffer_printf(&does, "%s%s", k ? "; " : "", text_of(json_array_get(then, k)));
        sheet_cell(s, "%zu", i + 1);
        sheet_cell(s, "%s", text_at(step, "says"));
        sheet_cell(s, "%s", buffer_text(&does));
        buffer_free(&does);
    }
    sheet_table_end(s, true);
}

void write_exploration(struct sheet *s, const json_t *r) {
    const char *text = text_at(r, "text"), *first = s->html ? strstr(text, "\n  1. ") : NULL, *rest = first;
    if (!first) return sheet_line(s, "%s", text);
    while (*rest && (rest[1] == ' ' || (rest[1] >= '0' && rest[1] <= '9'))) rest += 1 + strcspn(rest + 1, "\n");
    sheet_line(s, "%.*s", (int)(first - text), text);
    write_steps(s, json_object_get(r, "steps"));
    sheet_line(s, "%s", rest + (*rest != 0));
}
