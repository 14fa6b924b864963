/* A report's layout, as lines and tables: one description gives the text for a terminal and the HTML for a notebook.
 * Users' own texts are escaped by unicode_show, and numbers do not depend on the locale. */
#pragma once

#include <stdbool.h>

#include "base/memory.h"

struct sheet {
    bool html;
    struct buffer *out;
    bool paragraph;      /* HTML: the paragraph of the last line is still open */
    struct buffer cells; /* of the current table, row after row; each ends with a zero byte */
    size_t columns;
};

/* Writes one or several lines; an empty text writes nothing. */
void sheet_line(struct sheet *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* A table: give its number of columns, then its cells row by row, then end it. Numeric columns are aligned right. */
void sheet_table(struct sheet *s, size_t columns);
void sheet_cell(struct sheet *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
void sheet_table_end(struct sheet *s, bool header); /* header: the first row has the columns' names */
void sheet_end(struct sheet *s);
