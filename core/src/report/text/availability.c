/* Downtime and harm a year: the report of qrt_availability_report. */
#include <string.h>

#include "base/text.h"
#include "report/text/report.h"
#include "report/text/words.h"

static const struct {
    const char *name, *says;
} harms[] = {{"losses", "losses of stored data"}, {"stops", "stops for good"}, {"lost_time", "lost writes"}};
#define HARMS (sizeof harms / sizeof *harms)

static const char *const downtime_causes[] = {"nodes", "network", "disks", "regions", "fail_over", "no_failure"};
#define DOWNTIME_CAUSES (sizeof downtime_causes / sizeof *downtime_causes)

/* Rounded down, so that 3.97 never looks like four nines. */
static struct words nines_words(const json_t *row) {
    struct words w;
    long long tenths = (long long)(real_at(row, "nines") * 10 + 1e-9);
    text_format(w.text, sizeof w.text, "%lld.%lld", tenths / 10, tenths % 10);
    return w;
}

static struct words between_words(const json_t *bounds, struct words (*words)(double)) {
    struct words w;
    text_format(w.text, sizeof w.text, "%.20s..%.20s", words(json_number_value(json_array_get(bounds, 0))).text,
                words(json_number_value(json_array_get(bounds, 1))).text);
    return w;
}

static void say_row_options(const json_t *report, const json_t *row, struct buffer *out) {
    size_t i;
    json_t *axis;
    json_array_foreach(json_object_get(report, "over"), i, axis)
        buffer_printf(out, "%s%s=%s", i ? ", " : "", text_at(axis, "name"),
                      text_at(json_object_get(row, "options"), text_at(axis, "name")));
}

static const char *requests_words(const json_t *rows) {
    return !any_has(rows, "_reads") ? "writes" : any_has(rows, "_writes") ? "requests" : "reads";
}

static void write_downtime_answer(struct sheet *s, const json_t *report, const json_t *rows) {
    const json_t *best = json_array_get(rows, 0), *worst = best, *row;
    scoped_buffer first = {}, last = {};
    size_t i;
    json_array_foreach(rows, i, row) {
        if (real_at(row, "minutes") < real_at(best, "minutes")) best = row;
        if (real_at(row, "minutes") > real_at(worst, "minutes")) worst = row;
    }
    if (json_array_size(rows) == 1)
        return sheet_line(s, "%s nines: %s with %lld node(s) fails %s for %s minutes a year", nines_words(best).text,
                          text_at(best, "_protocol"), whole_at(best, "_nodes"), requests_words(rows),
                          cell_real(real_at(best, "minutes")).text);
    say_row_options(report, best, &first);
    say_row_options(report, worst, &last);
    sheet_line(s, "%s nines, or %s minutes a year, with %s; %s nines, or %s minutes, with %s", nines_words(best).text,
               cell_real(real_at(best, "minutes")).text, buffer_text(&first), nines_words(worst).text,
               cell_real(real_at(worst, "minutes")).text, buffer_text(&last));
}

static bool has_cause(const json_t *rows, const char *cause) {
    size_t i;
    json_t *row;
    json_array_foreach(rows, i, row) if (real_at(json_object_get(row, "causes"), cause) > 0) return true;
    return false;
}

/* The header is the row NULL. */
static void write_downtime_row(struct sheet *s, const json_t *report, const json_t *row) {
    const json_t *rows = json_object_get(report, "rows"), *axis;
    size_t i;
    json_array_foreach(json_object_get(report, "over"), i, axis) sheet_cell(
        s, "%s", row ? text_at(json_object_get(row, "options"), text_at(axis, "name")) : text_at(axis, "name"));
    sheet_cell(s, "%s", row ? nines_words(row).text : "nines");
    sheet_cell(s, "%s", row ? cell_real(real_at(row, "minutes")).text : "minutes a year");
    sheet_cell(s, "%s", row ? between_words(json_object_get(row, "interval"), cell_real).text : "95 % interval");
    for (i = 0; i < DOWNTIME_CAUSES; i++) {
        const char *cause = downtime_causes[i];
        if (!has_cause(rows, cause)) continue;
        if (row)
            sheet_cell(s, "%s", cell_real(real_at(json_object_get(row, "causes"), cause)).text);
        else
            sheet_cell(s, "%s%s", i < 4 ? "by " : "", cause);
    }
}

static void write_downtime(struct sheet *s, const json_t *report, const json_t *rows) {
    size_t columns = json_array_size(json_object_get(report, "over")) + 3, i;
    json_t *row;
    for (i = 0; i < DOWNTIME_CAUSES; i++) columns += has_cause(rows, downtime_causes[i]);
    sheet_table(s, columns);
    write_downtime_row(s, report, NULL);
    json_array_foreach(rows, i, row) write_downtime_row(s, report, row);
    sheet_table_end(s, true);
}

static void write_harm(struct sheet *s, const json_t *report, const json_t *row, size_t harm) {
    const char *name = harms[harm].name;
    struct words (*words)(double) = strcmp(name, "lost_time") != 0 ? cell_real : cell_seconds;
    scoped_buffer where = {};
    double value = real_at(row, name);
    if (!json_is_number(json_object_get(row, name))) return;
    say_row_options(report, row, &where);
    if (value <= 0)
        return sheet_line(s, "%s, with %s: none seen in %lld episodes", harms[harm].says, buffer_text(&where),
                          whole_at(row, "episodes"));
    sheet_line(s, "%s%s%s: %s a year (%s)", harms[harm].says, where.size ? ", with " : "", buffer_text(&where),
               words(value).text, between_words(json_object_get(json_object_get(row, "_bounds"), name), words).text);
}

/* What no row has seen takes one line. */
static void write_harms(struct sheet *s, const json_t *report, const json_t *rows) {
    scoped_buffer unseen = {};
    long long episodes = 0;
    double watched = 0;
    bool unread = false;
    size_t i;
    json_t *row;
    json_array_foreach(rows, i, row) {
        if (!i || whole_at(row, "episodes") < episodes) episodes = whole_at(row, "episodes");
        if (!i || real_at(row, "watched") < watched) watched = real_at(row, "watched");
        unread |= !json_is_number(json_object_get(row, "losses"));
    }
    for (size_t harm = 0; harm < HARMS; harm++) {
        bool seen = false, known = false;
        json_array_foreach(rows, i, row) {
            seen |= real_at(row, harms[harm].name) > 0;
            known |= json_is_number(json_object_get(row, harms[harm].name));
        }
        if (seen) json_array_foreach(rows, i, row) write_harm(s, report, row, harm);
        if (!seen && known) buffer_printf(&unseen, "%s%s", unseen.size ? ", " : "", harms[harm].says);
    }
    const char *more = json_array_size(rows) > 1 ? " or more" : "";
    if (unseen.size) sheet_line(s, "%s: none seen in %lld%s episodes", buffer_text(&unseen), episodes, more);
    if (unread) sheet_line(s, "losses and lost writes are not checked without keys to read back");
    bool calm = false;
    json_array_foreach(rows, i, row) calm |= real_at(json_object_get(row, "causes"), "no_failure") <= 0;
    if (calm)
        sheet_line(s, "stalls without a failure: none seen in %s%s%s, so the interval omits them",
                   cell_seconds(watched).text, more, has_cause(rows, "no_failure") ? " where the table has 0" : "");
}

void write_availability(struct sheet *s, const json_t *report) {
    const json_t *rows = json_object_get(report, "rows");
    long long missing = whole_at(report, "combinations") - (long long)json_array_size(rows);
    size_t i;
    json_t *row;
    if (!json_array_size(rows)) return sheet_line(s, "no row is finished");
    write_downtime_answer(s, report, rows);
    write_downtime(s, report, rows);
    if (missing > 0) sheet_line(s, "%lld row(s) (are) missing", missing);
    write_harms(s, report, rows);
    write_remarks(s, report, "notes");
    sheet_line(s, "not counted: overload, lag under load, bugs, rollouts, operators, and catching up after a repair");
    if (!sheet_details(s, "the episodes that cost most")) return;
    json_array_foreach(rows, i, row) {
        scoped_buffer where = {};
        say_row_options(report, row, &where);
        sheet_line(s, "%s%s%s", buffer_text(&where), where.size ? ": " : "", text_at(row, "_costliest"));
    }
}
