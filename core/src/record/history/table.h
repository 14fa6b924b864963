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
 * NA is nil, except in the column of keys. For NIL, see initials.h. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"

struct table_initials {  /* the words of initials.h */
    bool as_nil;         /* given: they are nil even if the table writes them */
    bool written;        /* it writes one, which is therefore a string */
    struct buffer lines; /* a byte for each line, which says whether the line has one that is nil */
};

/* found: the table as JSON is in `room`, and *text is that. Not found: the text is not a table, and nothing is
 * changed. */
qrt_status table_decode(struct bytes *text, struct buffer *room, struct table_initials *initials, bool *found,
                        struct error *e);
/* An error about the JSON that table_decode made names a column of that JSON. Makes it name the table's cell. */
void table_error_move(struct bytes table, struct bytes json, struct error *e);
