/* The changes to a model solution that an exam does not notice.
 *
 * The report is {"file","survivors","caught"}; each mutant is {"line","old","new","same_runs"}. */
#include <jansson.h>

#include "report/text/report.h"
#include "report/text/words.h"

void write_mutants(struct sheet *s, const json_t *r) {
    json_t *survivors = json_object_get(r, "survivors"), *m;
    size_t i, count = json_array_size(survivors);
    sheet_line(s, "%zu of %zu mutants of %s keep full marks", count,
               count + json_array_size(json_object_get(r, "caught")), text_at(r, "file"));
    if (!count) return;
    sheet_table(s, 3);
    sheet_cell(s, "line"), sheet_cell(s, "runs"), sheet_cell(s, "change");
    json_array_foreach(survivors, i, m) {
        sheet_cell(s, "%lld", whole_at(m, "line"));
        sheet_cell(s, "%s", has(m, "same_runs") ? "same" : "differ");
        if (has(m, "new"))
            sheet_cell(s, "`%s` becomes `%s`", text_at(m, "old"), text_at(m, "new"));
        else
            sheet_cell(s, "`%s` is dropped", text_at(m, "old"));
    }
    sheet_table_end(s, true);
    sheet_line(s, "Some of these may be harmless: a protocol that is only slower is still right.");
    sheet_line(s,
               "same: every seed ran as with the model. If the change is a mistake, add a scenario that reaches it.");
    sheet_line(s, "differ: no check objects to the other runs. If it is a mistake, add a property or a scenario.");
}
