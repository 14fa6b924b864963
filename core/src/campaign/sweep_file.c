#include "campaign/sweep_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"

#define READ_MOST (UINT64_C(16) << 30)
#define COLUMNS_MOST 64

/* Equal for the same runs, however many seeds or jobs there are. */
static json_t *heading(json_t *spec) {
    static const char *const aside[] = {"jobs", "save", "from", "to", "seeds", "first"};
    json_t *copy = json_copy(spec);
    for (size_t i = 0; i < sizeof aside / sizeof *aside; i++) json_object_del(copy, aside[i]);
    return json_pack("{s:s, s:i, s:o}", "quorate", version_text(), "format", 1, "sweep", copy);
}

/* The values count, not the text: versions of jansson write one number in several forms, 0.1 and
 * 0.10000000000000001. */
static bool is_heading(const char *line, const json_t *head) {
    json_error_t ignored;
    json_t *found = text_to_json(line, strlen(line), 0, &ignored);
    bool same = json_equal(found, head);
    json_decref(found);
    return same;
}

/* False: the line is not a row with that many values. */
static bool read_row(char *line, size_t columns, sweep_row_fn *row, void *context) {
    double values[COLUMNS_MOST];
    char *at = line;
    uint64_t point = strtoull(at, &at, 10), seed = strtoull(at, &at, 10), hash = strtoull(at, &at, 16);
    for (size_t i = 0; i < columns; i++) {
        if (*at++ != ' ') return false;
        char *from = at;
        if (*at == '-' && (at[1] == ' ' || !at[1])) {
            values[i] = __builtin_nan("");
            at++;
            continue;
        }
        values[i] = text_real(from, &at);
        if (at == from) return false;
    }
    if (*at || !hash) return false;
    row(context, point, seed, hash, values);
    return true;
}

/* *whole: the length of the complete lines. */
static qrt_status read_rows(char *text, const char *path, const json_t *head, size_t columns, sweep_row_fn *row,
                            void *context, off_t *whole, struct error *e) {
    char *line = text, *end = strchr(line, '\n');
    if (end) *end = 0;
    if (!end || !is_heading(line, head))
        return error_set(
            e, QRT_EFOREIGN,
            "%.200s does not belong to this sweep, or another version than this one (%s) wrote it: save to a new file",
            path, version_text());
    for (line = end + 1; (end = strchr(line, '\n')); line = end + 1) {
        *end = 0;
        if (!read_row(line, columns, row, context))
            return error_set(e, QRT_ECORRUPT,
                             "%.200s: '%.40s' is not a row of this sweep: remove that line, or the file", path, line);
    }
    *whole = line - text;
    return QRT_OK;
}

qrt_status sweep_file_open(struct sweep_file *f, const char *path, json_t *spec, size_t columns, sweep_row_fn *row,
                           void *context, struct error *e) {
    struct buffer text = {0};
    json_t *head = heading(spec);
    char *line = text_of_json(head, JSON_COMPACT | JSON_SORT_KEYS);
    off_t whole = 0;
    qrt_status s = access(path, F_OK) ? QRT_OK : file_read(path, READ_MOST, &text, e);
    if (!s && text.size) s = read_rows(buffer_text(&text), path, head, columns, row, context, &whole, e);
    if (!s && text.size && truncate(path, whole)) s = error_set(e, QRT_EIO, "%.300s: %s", path, strerror(errno));
    if (!s) f->file = fopen(path, "ae");
    if (!s && !f->file) s = error_set(e, QRT_EIO, "%.300s cannot be written: %s", path, strerror(errno));
    if (!s && !text.size && (fprintf(f->file, "%s\n", line) < 0 || fflush(f->file)))
        s = error_set(e, QRT_EIO, "%.300s cannot be written: %s", path, strerror(errno));
    buffer_free(&text);
    free(line);
    json_decref(head);
    return s;
}

void sweep_file_add(struct sweep_file *f, uint64_t point, uint64_t seed, uint64_t hash, const double *values,
                    size_t columns) {
    struct buffer line = {0};
    if (!f->file || *f->why) return;
    buffer_printf(&line, "%" PRIu64 " %" PRIu64 " %016" PRIx64, point, seed, hash);
    for (size_t i = 0; i < columns; i++) {
        buffer_append(&line, " -", values[i] == values[i] ? 1 : 2);
        if (values[i] == values[i]) buffer_real(&line, values[i]);
    }
    buffer_append(&line, "\n", 1);
    if (fwrite(line.data, 1, line.size, f->file) != line.size || fflush(f->file))
        snprintf(f->why, sizeof f->why, "rows were not saved: %s", strerror(errno));
    buffer_free(&line);
}

void sweep_file_close(struct sweep_file *f) {
    if (f->file) fclose(f->file);
    f->file = NULL;
}
