/* Lays out caveats, and what fault/idle.h says of faults that never happened. */
#include "fault/idle.h"

#include <string.h>

#include "base/text.h"
#include "report/text/report.h"
#include "report/text/words.h"

void write_idle(struct sheet *s, const json_t *r) {
    size_t i;
    json_t *line;
    json_array_foreach(json_object_get(json_object_get(r, "idle"), "lines"), i, line)
        sheet_line(s, "  %s", text_of(line));
}

void write_caveats(struct sheet *s, const json_t *outcome, const char *elsewhere) {
    size_t i;
    json_t *caveat;
    json_array_foreach(json_object_get(outcome, "caveats"), i, caveat) {
        const char *reasons = strchr(text_at(caveat, "text"), '\n');
        if (reasons && !text_lists(elsewhere, text_at(caveat, "kind"))) sheet_line(s, "%s", reasons + 1);
    }
}

void write_remarks(struct sheet *s, const json_t *r, const char *list) {
    size_t i, k;
    json_t *remark, *line;
    json_array_foreach(json_object_get(r, list), i, remark) {
        bool written = false;
        json_array_foreach(json_object_get(json_object_get(r, "idle"), "lines"), k, line) written =
            written || json_equal(line, remark);
        if (!written) sheet_line(s, "%s", text_of(remark));
    }
}
