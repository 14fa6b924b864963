/* NIL and U+22A5 in a table, with which textbooks write the initial value. They are strings only in a table that writes them,
 * and never finds one before it has written it. */
#pragma once

#include "record/history/history.h"

unsigned initials_word(struct bytes text); /* a bit for each of these words; else 0 */
/* Of a history in which they are strings: whether an operation has found one that no client had begun to write. */
bool initials_found_unwritten(const struct history *h);
/* Marks the reads of the lines that have such a word, from the operation `first` on. A read of any other nil fits every
 * value. lines: a byte for each line. */
void initials_mark(struct history *h, size_t first, const struct buffer *lines);
