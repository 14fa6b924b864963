/* Tables as programs, spreadsheets and people save them: RFC 4180 and its common variants.
 *
 * The text is UTF-8, UTF-16 or Windows-1252, with any line ends. A title and empty rows may come before the heading.
 * Commas, semicolons, tabs or bars separate the cells, whichever the heading has. Blanks around a cell do not count. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

struct csv {
    struct bytes text; /* the whole table, as UTF-8 with line feeds */
    const uint8_t *at; /* the next cell */
    char separator;    /* 0: the heading has only one cell */
    bool more;         /* the row has another cell */
    bool unclosed;     /* a quoted cell reached the end of the text */
    bool quoted;       /* the current cell began with a quotation mark */
    struct buffer cell, room;
};

/* Reads a row with csv_cell, and says whether it is the heading. */
typedef bool csv_heading_fn(void *context, struct csv *c);
/* Finds the heading, and stops at the row after it; false: the first lines have no heading. The last call of
 * `is_heading` is the one for the heading. text: from unicode_decode, and borrowed. Call csv_close in any case. */
bool csv_open(struct csv *c, struct bytes text, csv_heading_fn *is_heading, void *context);
void csv_close(struct csv *c);

/* Begins the next row; false at the end of the text. All cells of the row before it must have been read. */
bool csv_row(struct csv *c);
/* Reads the row's next cell into c->cell, without its quotes; false: the row has no more. */
bool csv_cell(struct csv *c);

/* The decimal mark of a number such as 1,25 or 1.234,5, which a unit may follow: a point or a comma. 0: it has no mark,
 * or is no number. */
char csv_decimal_mark(struct bytes cell);
/* Rewrites a number with that decimal mark as programs write it: 1.234,5 becomes 1234.5. */
void csv_plain_number(struct buffer *cell, char mark);

/* Whether the mark of a number such as 1.250 may separate thousands. */
bool csv_may_group(const char *cell, char mark);

/* The unit at the end of a heading such as "start_ms", "startMs" or "Start (ms)": "s", "ms", "us" or "ns". NULL: it has
 * none. stem: becomes the size of what precedes the unit; may be NULL. */
const char *csv_unit(struct bytes heading, uint32_t *stem);

/* Appends a text as one cell. A text that a spreadsheet would run as a formula gets an apostrophe before it. */
void csv_print_text(struct buffer *out, const char *text);
