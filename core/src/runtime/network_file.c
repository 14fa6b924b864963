/* A sample of jitter from a column of a CSV file (RFC 4180). It is read once, so that runs, their files and workers
 * on other machines have the values and need no file. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/text.h"
#include "runtime/network.h"

#define CSV_BYTES_MAX (UINT64_C(256) << 20)

/* Takes the next cell, without its quotes and the spaces around it; true: its line has more. */
static bool take_cell(const char **at, struct buffer *cell) {
    const char *c = *at + strspn(*at, " \t");
    buffer_clear(cell);
    for (bool quoted = false; *c && (quoted || (*c != ',' && *c != '\n')); c++) {
        if (*c == '"' && !(quoted && c[1] == '"'))
            quoted = !quoted;
        else
            buffer_append(cell, c += *c == '"', 1);
    }
    while (cell->size && strchr(" \t\r", cell->data[cell->size - 1])) cell->size--;
    *at = *c ? c + 1 : c;
    return *c == ',';
}

/* Takes the first line. */
static bool find_column(const char **at, const char *name, struct buffer *cell, size_t *column) {
    bool found = false, more = true;
    for (size_t i = 0; more; i++) {
        more = take_cell(at, cell);
        if (found || strcmp(buffer_text(cell), name)) continue;
        found = true;
        *column = i;
    }
    return found;
}

/* Empty cells are left out: tools write them for lost probes. A number is in the network's unit; other text has its
 * own. */
static qrt_status read_cells(const char *at, const char *path, size_t column, json_t *sample, struct error *e) {
    struct buffer cell = {0};
    qrt_status status = QRT_OK;
    for (size_t line = 2, i = 0; *at && !status;) {
        bool more = take_cell(&at, &cell);
        if (i == column && cell.size) {
            char *end;
            double number = text_real(buffer_text(&cell), &end);
            if (end == buffer_text(&cell) || !(number >= 0) ||
                json_array_append_new(sample, *end ? json_string(buffer_text(&cell)) : json_real(number)))
                status = error_set(e, QRT_EPARSE, "network: %.200s, line %zu: '%.40s' is not a time of 0 or more", path,
                                   line, buffer_text(&cell));
        }
        i = more ? i + 1 : 0;
        line += !more;
    }
    buffer_free(&cell);
    return status;
}

static qrt_status read_column(json_t *jitter, json_t *sample, struct error *e) {
    const char *path, *name;
    struct buffer text = {0}, cell = {0};
    size_t column = 0;
    if (json_unpack(jitter, "{s:s, s:s !}", "csv", &path, "column", &name))
        return error_set(e, QRT_ETYPE, "network: 'jitter' from a file is {\"csv\": its path, \"column\": a name}");
    qrt_status status = file_read(path, CSV_BYTES_MAX, &text, e);
    const char *first = buffer_text(&text), *at = strncmp(first, "\xef\xbb\xbf", 3) ? first : first + 3;
    int heading = (int)strcspn(first, "\r\n");
    if (!status && !find_column(&at, name, &cell, &column))
        status = error_set(e, QRT_ENOTFOUND, "network: %.200s has no column '%.60s'; its first line is: %.*s", path,
                           name, heading < 120 ? heading : 120, first);
    if (!status) status = read_cells(at, path, column, sample, e);
    buffer_free(&text);
    buffer_free(&cell);
    return status;
}

qrt_status network_complete(const char *json, struct buffer *out, struct error *e) {
    json_t *root = text_to_json(json, strlen(json), JSON_REJECT_DUPLICATES, NULL);
    json_t *jitter = json_object_get(root, "jitter");
    qrt_status status = QRT_OK;
    if (json_object_get(jitter, "csv")) {
        json_t *sample = json_array();
        status = read_column(jitter, sample, e);
        json_object_set_new(root, "jitter", json_pack("{s:o}", "sample", sample));
    }
    char *text = root && !status ? text_of_json(root, JSON_COMPACT | JSON_SORT_KEYS | JSON_REAL_PRECISION(15)) : NULL;
    struct network *n = status ? NULL : network_new(text ? text : json, e); /* it says why a text is not JSON */
    if (n) buffer_append(out, n->text, strlen(n->text));
    status = n ? QRT_OK : e->status;
    network_unref(n);
    free(text);
    json_decref(root);
    return status;
}
