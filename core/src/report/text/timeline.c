/* What happened over time: the faults and the leaders of a run, and the operations of a history. */
#include <string.h>

#include "report/text/report.h"
#include "report/text/words.h"

static void write_lane_names(struct sheet *s, const char *const *names, size_t count) {
    for (size_t i = 0; i < count; i++) sheet_cell(s, "%s", names[i]);
}

static void write_times(struct sheet *s, const json_t *row) {
    static const char *const names[] = {"start", "end", "duration"};
    for (size_t i = 0; i < 3; i++) {
        if (i == 1 && has(row, "ongoing"))
            sheet_cell(s, "ongoing");
        else if (has(row, "untimed"))
            sheet_cell(s, i < 2 ? "event %lld" : "%lld event(s)", whole_at(row, names[i]));
        else
            sheet_cell(s, "%s", cell_seconds(real_at(row, names[i])).text);
    }
}

/* The report is the rows, or {"faults": rows, "idle"}. */
void write_faults(struct sheet *s, const json_t *r) {
    const json_t *rows = json_is_object(r) ? json_object_get(r, "faults") : r;
    size_t i, columns = any_has(rows, "effect") ? 5 : 4;
    json_t *row;
    sheet_line(s, "%s", text_at(json_object_get(r, "idle"), "says"));
    write_idle(s, r);
    if (!json_array_size(rows)) return sheet_line(s, "%s", has(r, "idle") ? "" : "no faults");
    sheet_table(s, columns);
    write_lane_names(s, (const char *const[]){"fault", "start", "end", "duration", "effect"}, columns);
    json_array_foreach(rows, i, row) {
        sheet_cell(s, "%s", text_at(row, "says"));
        write_times(s, row);
        if (columns == 5) sheet_cell(s, "%s", text_at(row, "effect"));
    }
    sheet_table_end(s, true);
}

void write_leaders(struct sheet *s, const json_t *rows) {
    const char *const header[] = {"shard", "leader", period_name(rows), "start", "end", "duration"};
    size_t i, skip = !has(json_array_get(rows, 0), "shard");
    json_t *row;
    if (!json_array_size(rows)) return sheet_line(s, "no leaders");
    sheet_table(s, 6 - skip);
    write_lane_names(s, header + skip, 6 - skip);
    json_array_foreach(rows, i, row) {
        if (!skip) sheet_cell(s, "%lld", whole_at(row, "shard"));
        sheet_cell(s, "%s", node_words(whole_at(row, "node")).text);
        sheet_cell(s, "%s", period_words(row).text);
        write_times(s, row);
    }
    sheet_table_end(s, true);
}

static const char *const operation_columns[] = {"operation", "ok",      "failed", "aborted", "refused", "timed_out",
                                                "unknown",   "pending", "p50",    "p99",     "max"};
enum { OPERATION_COLUMNS = sizeof operation_columns / sizeof *operation_columns };

/* Reasons for failures are shown if they occur, and latencies if the history has times. */
static size_t choose_columns(const json_t *r, const char **header) {
    size_t count = 0;
    for (size_t i = 0; i < OPERATION_COLUMNS; i++) {
        const char *name = operation_columns[i];
        if (text_lists("aborted refused timed_out", name) && !any_has(json_object_get(r, "functions"), name)) continue;
        if (has(r, "seconds") || !*figure_unit(name)) header[count++] = name;
    }
    return count;
}

void write_operations(struct sheet *s, const json_t *r) {
    const char *header[OPERATION_COLUMNS];
    long long operations = whole_at(r, "operations"), clients = whole_at(r, "clients"), faults = whole_at(r, "faults");
    size_t i, columns = choose_columns(r, header);
    json_t *row;
    char more[64] = "";
    if (has(r, "seconds")) text_format(more, sizeof more, " in %s", cell_seconds(real_at(r, "seconds")).text);
    if (faults) text_format(more + strlen(more), sizeof more - strlen(more), ", with %lld fault(s)", faults);
    sheet_line(s, "a history of %lld operation(s) by %lld client(s)%s", operations, clients, more);
    if (whole_at(r, "dropped")) sheet_line(s, "%lld earlier operation(s) (were) dropped", whole_at(r, "dropped"));
    if (!operations) return sheet_line(s, "proposals are not part of a history: use a client, or load()");
    sheet_table(s, columns);
    write_lane_names(s, header, columns);
    json_array_foreach(json_object_get(r, "functions"), i, row) for (size_t k = 0; k < columns; k++)
        sheet_cell(s, "%s", figure_words(header[k], json_object_get(row, k ? header[k] : "f")).text);
    sheet_table_end(s, true);
}
