/* What a campaign has found. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "report/text/report.h"
#include "report/text/words.h"

enum { LISTED = 10 }; /* the most seeds that are listed one by one */

/* Writes how a seed failed, and the first assumption that its faults broke. */
static void write_failure(struct sheet *s, const json_t *r, const char *how) {
    const json_t *broken = json_object_get(r, "assumption");
    if (json_object_size(broken))
        sheet_line(s, "seed %lld %s; assumption broken by %s at %s: %s", whole_at(r, "seed"), how,
                   text_at(broken, "broken_by"), seconds_words(real_at(broken, "time")).text,
                   text_at(broken, "assumes"));
    else
        sheet_line(s, "seed %lld %s", whole_at(r, "seed"), how);
}

void write_violation(struct sheet *s, const json_t *r) {
    struct buffer how = {0};
    size_t i;
    json_t *name;
    json_array_foreach(json_object_get(r, "properties"), i, name)
        buffer_printf(&how, "%s%s", i ? ", " : "violates ", text_of(name));
    write_failure(s, r, buffer_text(&how));
    write_raised(s, r);
    if (!has(r, "raised") && strstr(buffer_text(&how), "no-exception")) sheet_line(s, "%s", text_at(r, "text"));
    buffer_free(&how);
}

static void write_sometimes(struct sheet *s, const json_t *counts) {
    if (!json_object_size(counts)) return;
    const char **names = names_of(counts);
    sheet_table(s, 2);
    sheet_cell(s, "sometimes");
    sheet_cell(s, "seeds");
    for (size_t i = 0; names[i]; i++) {
        sheet_cell(s, "%s", names[i]);
        sheet_cell(s, "%lld", whole_at(counts, names[i]));
    }
    sheet_table_end(s, true);
    free(names);
}

static void write_totals(struct sheet *s, const json_t *r) {
    static const char *const header[] = {"property", "violations", "evidence"};
    const json_t *violations = json_object_get(r, "properties"), *evidence = json_object_get(r, "evidence");
    const json_t *judged = json_object_get(r, "judged"), *why = json_object_get(r, "why_unknown");
    const char **names = names_of(violations);
    sheet_table(s, 3);
    for (size_t i = 0; i < 3; i++) sheet_cell(s, "%s", header[i]);
    for (const char **name = names; *name; name++) {
        bool idle = has(evidence, *name) && !has(judged, *name) && !has(violations, *name) && !has(why, *name);
        sheet_cell(s, "%s", *name);
        sheet_cell(s, "%lld", whole_at(violations, *name));
        sheet_cell(s, "%s%s", idle ? "nothing to judge: " : "", text_at(evidence, *name));
    }
    sheet_table_end(s, true);
    for (const char **name = names; *name; name++)
        if (has(why, *name)) sheet_line(s, "%s is unknown %s", *name, text_at(why, *name));
    write_not_judged(s, r);
    free(names);
}

static void write_unreached(struct sheet *s, const json_t *unreached, const char *list, const char *what) {
    struct buffer names = {0};
    size_t i;
    json_t *name;
    json_array_foreach(json_object_get(unreached, list), i, name)
        buffer_printf(&names, "%s%s", i ? ", " : "", text_of(name));
    if (names.size) sheet_line(s, "%s that no seed reached: %s", what, buffer_text(&names));
    buffer_free(&names);
}

void write_campaign(struct sheet *s, const json_t *r) {
    const json_t *violations = json_object_get(r, "violations"), *stuck = json_object_get(r, "stuck");
    double seconds = real_at(r, "seconds"), events = real_at(r, "events");
    size_t i;
    json_t *one;
    write_idle(s, r,
               has(r, "violations")                 ? "violated"
               : has(r, "stuck")                    ? "stuck"
               : has(r, "ok") && !has(r, "unknown") ? "ok"
                                                    : "unknown");
    sheet_line(s, "%lld seeds, %lld events", whole_at(r, "seeds"), whole_at(r, "events"));
    sheet_line(s, "%zu violated, %zu stuck, %lld unknown; hash %s", json_array_size(violations), json_array_size(stuck),
               whole_at(r, "unknown"), text_at(r, "hash"));
    write_totals(s, r);
    write_sometimes(s, json_object_get(r, "sometimes"));
    write_remarks(s, r, "warnings");
    write_unreached(s, json_object_get(r, "unreached"), "handlers", "handlers");
    write_unreached(s, r, "unreached_names", "kinds of messages");
    json_array_foreach(violations, i, one) if (i < LISTED) write_violation(s, one);
    json_array_foreach(stuck, i, one) if (i < LISTED) write_failure(s, one, "makes no progress");
    if (has(r, "searchable"))
        sheet_line(s,
                   "no seed failed, which is no proof; a search (explore) gives one, if the cluster is small enough");
    /* The timing comes last, because the lines before it are the same in every run. */
    sheet_line(s, "%.3g s (%.3g million events a second)", seconds, seconds > 0 ? events / seconds / 1e6 : 0);
}
