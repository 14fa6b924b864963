/* Events as a table: what spreadsheets, pandas and databases write. Each row becomes the same event as JSON, on the
 * same line, so that line numbers stay right.
 *
 *   process,type,f,value,time          {"process": 0, "type": "invoke", "f": "write", "value": 1, "time": 0.5}
 *   0,invoke,write,1,0.5
 *
 * base/csv.h reads the cells. Unless the separator is a comma, a number may have a decimal comma.
 *
 * A table does not say what is text. Keys are numbers where all of them are, as a program prints numbers: 1.10 and 007
 * are text, and then so is every other key. The same holds for what is written, expected and returned, together.
 *
 * NA is nil, except in the column of keys. NIL and U+22A5 are the initial value, unless the table writes them. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"
#include "record/history/history.h"

/* found: the table as JSON is in `room`, and *text is that. Not found: the text is not a table, and nothing is
 * changed. initials: gets a byte for each line, which says whether the line has an initial value. */
qrt_status table_decode(struct bytes *text, struct buffer *room, struct buffer *initials, bool *found, struct error *e);
/* Marks the reads of those lines, from the operation `first` on. A read of any other nil fits every value. */
void table_mark_initials(struct history *h, size_t first, const struct buffer *initials);
/* An error about the JSON that table_decode made names a column of that JSON. Makes it name the table's cell. */
void table_error_move(struct bytes table, struct bytes json, struct error *e);
