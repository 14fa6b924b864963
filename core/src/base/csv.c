/* See csv.h. */
#include "base/csv.h"

#include "base/text.h"
#include "base/unicode.h"

enum { HEADING_MAX = 1 << 18, HEADING_LINES = 20 }; /* the heading ends within these bytes, and begins in these lines */
enum { CTRL_Z = 0x1a };                             /* `copy` on Windows ends a joined file with it */

/* ---- cells ---- */

static bool is_blank(const struct csv *c, uint8_t byte) {
    return byte == ' ' || byte == '\r' || (byte == '\t' && c->separator != '\t');
}

bool csv_row(struct csv *c) {
    return c->more = c->at < c->text.data + c->text.size;
}

/* As in Python's csv module, a mark quotes a cell only at its beginning. Any other is a part of the cell. */
bool csv_cell(struct csv *c) {
    const uint8_t *end = c->text.data + c->text.size;
    size_t kept = 0; /* blanks between quotation marks belong to the cell */
    if (!c->more) return false;
    buffer_clear(&c->cell);
    while (c->at < end && is_blank(c, *c->at)) c->at++;
    bool inside = c->quoted = c->at < end && *c->at == '"';
    for (c->at += inside; c->at < end; c->at++) {
        uint8_t byte = *c->at;
        if (!inside && (byte == '\n' || (byte && byte == (uint8_t)c->separator))) break;
        if (!inside || byte != '"')
            *buffer_extend(&c->cell, 1) = byte;
        else if (c->at + 1 < end && c->at[1] == '"')
            *buffer_extend(&c->cell, 1) = *c->at++;
        else
            inside = false;
        if (inside) kept = c->cell.size;
    }
    while (c->cell.size > kept && is_blank(c, c->cell.data[c->cell.size - 1])) c->cell.size--;
    c->unclosed |= inside;
    c->more = c->at < end && *c->at != '\n';
    if (c->at < end) c->at++;
    buffer_text(&c->cell);
    return true;
}

/* ---- the heading ---- */

/* Excel on a Mac ends lines with a carriage return alone, where it is asked to. */
static bool has_returns_only(struct bytes text) {
    return text.size && !memchr(text.data, '\n', text.size) && memchr(text.data, '\r', text.size);
}

/* Excel's plain CSV is in Windows-1252. */
static struct bytes normalised(struct bytes text, bool returns, struct buffer *room) {
    buffer_clear(room);
    unicode_decode(text, OS_WINDOWS_1252, room, &text, NULL);
    if (!returns) return text;
    if (!room->size) buffer_append(room, text.data, text.size);
    for (size_t i = 0; i < room->size; i++)
        if (room->data[i] == '\r') room->data[i] = '\n';
    return bytes_of(room->data, room->size);
}

/* The row may span lines. */
static bool row_is_heading(struct csv *c, const uint8_t *row, csv_heading_fn *is_heading, void *context) {
    static const char separators[] = ",;\t|"; /* its final zero stands for a heading of one cell */
    for (size_t i = 0; i < sizeof separators; i++) {
        c->at = row;
        c->separator = separators[i];
        if (!csv_row(c) || !csv_cell(c) || (separators[i] && !c->more)) continue;
        c->at = row;
        c->unclosed = false;
        if (!csv_row(c) || !is_heading(context, c)) continue;
        while (csv_cell(c)) continue;
        if (!c->unclosed) return true;
    }
    return false;
}

/* Only the beginning of the text is converted until it has a heading, because most histories are no tables. */
bool csv_open(struct csv *c, struct bytes text, csv_heading_fn *is_heading, void *context) {
    *c = (struct csv){0};
    if (text.size && text.data[text.size - 1] == CTRL_Z) text.size--;
    bool returns = has_returns_only(text), found = false;
    uint32_t size = text.size < HEADING_MAX ? text.size : HEADING_MAX, lines = 0;
    while (size && size < text.size && text.data[size - 1] != (returns ? '\r' : '\n')) size--;
    if (size < 2 || !text.data[0] || !text.data[1]) return false; /* a zero would pass for UTF-16 again */
    c->text = normalised(bytes_of(text.data, size), returns, &c->room);
    const uint8_t *row = c->text.data, *end = row + c->text.size;
    for (int i = 0; row && i < HEADING_LINES && !(found = row_is_heading(c, row, is_heading, context)); i++)
        if ((row = memchr(row, '\n', (size_t)(end - row)))) row++;
    for (const uint8_t *at = c->text.data; found && at < c->at; at++) lines += *at == '\n' || at + 1 == end;
    if (!found) return false;
    c->text = normalised(text, returns, &c->room);
    for (c->at = c->text.data; lines && c->at < c->text.data + c->text.size; c->at++) lines -= *c->at == '\n';
    return true;
}

void csv_close(struct csv *c) {
    buffer_free(&c->cell);
    buffer_free(&c->room);
}

/* ---- numbers ---- */

/* The length of the sign, digits, points and commas with which a cell begins. */
static uint32_t number_length(struct bytes cell) {
    uint32_t i = cell.size && (cell.data[0] == '-' || cell.data[0] == '+');
    while (i < cell.size && (text_is_digit((char)cell.data[i]) || cell.data[i] == '.' || cell.data[i] == ',')) i++;
    return i;
}

/* The last mark is the decimal one. Any before it must be of the other kind, and group three digits. */
char csv_decimal_mark(struct bytes cell) {
    uint32_t last = number_length(cell);
    while (last && text_is_digit((char)cell.data[last - 1])) last--;
    if (!last || (cell.data[last - 1] != '.' && cell.data[last - 1] != ',')) return 0;
    uint8_t mark = cell.data[--last];
    for (uint32_t i = 0; i < last; i++)
        if (cell.data[i] == mark || (cell.data[i] == (mark == '.' ? ',' : '.') && (last - i) % 4)) return 0;
    return (char)mark;
}

void csv_plain_number(struct buffer *cell, char mark) {
    size_t length = number_length(bytes_of(cell->data, cell->size)), kept = 0;
    for (size_t i = 0; i < cell->size; i++) {
        uint8_t byte = cell->data[i];
        if (i >= length || (byte != '.' && byte != ','))
            cell->data[kept++] = byte;
        else if (byte == (uint8_t)mark)
            cell->data[kept++] = '.';
    }
    cell->size = kept;
}

/* ---- writing ---- */

static bool is_formula(const char *text) {
    char *end;
    const char *first = text + strspn(text, " ");
    if (!*first || !strchr("=+-@\t\r", *first)) return false;
    text_real(first, &end);
    return *end || !(text_is_digit(first[1]) || first[1] == '.'); /* a number with a sign stays a number */
}

bool csv_may_group(const char *cell, char mark) {
    size_t before = strspn(cell, "0123456789");
    if (before < 1 || before > 3 || *cell == '0' || cell[before] != mark) return false;
    return strspn(cell + before + 1, "0123456789") == 3;
}

const char *csv_unit(struct bytes heading, uint32_t *stem) {
    static const char *const units[][2] = {
        {"s", "s sec secs seconds"},
        {"ms", "ms msec millis milliseconds"},
        {"us", "us \xc2\xb5s \xce\xbcs usec micros microseconds"},
        {"ns", "ns nsec nanos nanoseconds"},
    };
    const char *text = (const char *)heading.data;
    char word[16] = "";
    uint32_t end = heading.size;
    while (end && strchr(")] ", text[end - 1])) end--;
    uint32_t start = end;
    for (; start && !strchr("([ _-./", text[start - 1]); start--)
        if (start < end && text[start] != text_lower(text[start]) && text[start - 1] == text_lower(text[start - 1]))
            break;
    if (!start || start == end || end - start >= sizeof word) return NULL;
    for (uint32_t i = start; i < end; i++) word[i - start] = text_lower(text[i]);
    while (start && strchr("([ _-./", text[start - 1])) start--;
    if (stem) *stem = start;
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (text_lists(units[i][1], word)) return units[i][0];
    return NULL;
}

void csv_print_text(struct buffer *out, const char *text) {
    bool quoted = strpbrk(text, ",;\t\"\r\n"); /* some spreadsheets split at semicolons and tabs too */
    if (quoted) buffer_append(out, "\"", 1);
    if (is_formula(text)) buffer_append(out, "'", 1);
    for (; *text; text++) {
        if (*text == '"') buffer_append(out, "\"", 1);
        buffer_append(out, text, 1);
    }
    if (quoted) buffer_append(out, "\"", 1);
}
