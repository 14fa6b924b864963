/* See toml.h. A line holds one thing, so the reader goes line by line: a comment, a table's head, or a key and its
 * value. */
#include "base/toml.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"

struct toml {
    const char *at, *end;            /* of the line under way */
    const char *first, *next, *last; /* the whole text, and its next line */
    unsigned line;
    char table[TOML_NAME_MAX], key[TOML_NAME_MAX];
    struct buffer text;
    struct buffer names; /* every table and key so far: "table\0" or "table\0key\0", each after its u32 size */
    unsigned count;
    bool arrays;     /* are allowed */
    size_t elements; /* of the latest array */
    struct error *e;
};

/* Word processors and web pages put other quotes and blanks in the place of the plain ones. */
static const char *lookalike(const struct toml *t) {
    const uint8_t *at = (const uint8_t *)t->at;
    if (t->end - t->at >= 2 && at[0] == 0xc2 && at[1] == 0xa0) return "blank";
    return t->end - t->at >= 3 && at[0] == 0xe2 && at[1] == 0x80 && at[2] >= 0x98 && at[2] < 0xa0 ? "quote" : NULL;
}

static qrt_status fail(struct toml *t, const char *what) {
    const char *like = lookalike(t);
    if (like)
        return error_set(t->e, QRT_EPARSE, "line %u: this character only looks like a plain %s: type it again", t->line,
                         like);
    return error_set(t->e, QRT_EPARSE, "line %u: %s", t->line, what);
}

/* Rejects characters that TOML forbids, and invalid UTF-8. */
static qrt_status check_line(struct toml *t) {
    const uint8_t *at = (const uint8_t *)t->at, *end = (const uint8_t *)t->end;
    while (at < end) {
        uint8_t c = *at++;
        if ((c < 0x20 && c != '\t') || c == 0x7f) return fail(t, "the line contains a control character");
        if (c < 0x80) continue;
        int more = c >= 0xf0 ? 3 : c >= 0xe0 ? 2 : 1;
        uint32_t point = c & (more == 3 ? 0x07u : more == 2 ? 0x0fu : 0x1fu);
        bool sound = c >= 0xc2 && c < 0xf5 && end - at >= more;
        for (int i = 0; sound && i < more; i++) {
            sound = (*at & 0xc0) == 0x80;
            point = point << 6 | (*at++ & 0x3fu);
        }
        sound = sound && point >= (more == 3 ? 0x10000u : more == 2 ? 0x800u : 0x80u) && point <= 0x10ffff;
        if (!sound || (point >= 0xd800 && point < 0xe000))
            return fail(t, "the line is not UTF-8: save the file as UTF-8");
    }
    return QRT_OK;
}

static qrt_status next_line(struct toml *t) {
    const char *newline = memchr(t->next, '\n', (size_t)(t->last - t->next));
    t->line++;
    t->at = t->next;
    t->end = newline ? newline : t->last;
    t->next = newline ? newline + 1 : t->last;
    if (newline && t->end > t->at && t->end[-1] == '\r') t->end--;
    return check_line(t);
}

static void skip_blanks(struct toml *t) {
    while (t->at < t->end && (*t->at == ' ' || *t->at == '\t')) t->at++;
}

/* Nothing but a comment may follow. */
static qrt_status line_end(struct toml *t) {
    skip_blanks(t);
    if (t->at == t->end || *t->at == '#') return QRT_OK;
    return fail(t, "only a comment (#) may follow the value");
}

static bool is_bare(char c) {
    return text_is_letter(c) || text_is_digit(c) || c == '_' || c == '-';
}

/* Reads a bare name into out. dotted: it is a table's name, which may contain dots. */
static qrt_status read_name(struct toml *t, char *out, bool dotted) {
    size_t size = 0;
    bool open = true; /* a name must follow */
    for (; t->at < t->end && (is_bare(*t->at) || (dotted && *t->at == '.')); t->at++) {
        if (*t->at == '.' && open) break;
        open = *t->at == '.';
        if (size + 1 >= TOML_NAME_MAX) return fail(t, "the name is too long");
        out[size++] = *t->at;
    }
    out[size] = 0;
    if (!open) return QRT_OK;
    return fail(t, "expected a name of letters, digits, _ and -; quoted names are not supported");
}

/* Records a table (key NULL) or a key. Fails if it was seen before. */
static qrt_status note_name(struct toml *t, const char *key) {
    struct buffer *b = &t->names;
    uint32_t size = (uint32_t)(strlen(t->table) + 1 + (key ? strlen(key) + 1 : 0));
    char name[2 * TOML_NAME_MAX];
    memcpy(name, t->table, strlen(t->table) + 1);
    if (key) memcpy(name + strlen(t->table) + 1, key, strlen(key) + 1);
    struct reader r = reader_of(bytes_of(b->data, b->size));
    while (reader_left(&r))
        if (bytes_equal(read_bytes(&r), bytes_of(name, size)))
            return fail(t, key ? "this key appears twice" : "this table appears twice");
    if (++t->count > TOML_NAMES_MAX) return fail(t, "there are too many tables and keys");
    buffer_append(b, &size, sizeof size);
    buffer_append(b, name, size);
    return QRT_OK;
}

/* ---- values ---- */

static qrt_status add_point(struct toml *t, int digits) {
    uint32_t point = 0;
    for (int i = 0; i < digits; i++) {
        if (t->at == t->end) return fail(t, "a \\u escape in the text is incomplete");
        char c = *t->at++;
        uint32_t digit = text_is_digit(c)         ? (uint32_t)(c - '0')
                         : (c >= 'a' && c <= 'f') ? (uint32_t)(c - 'a' + 10)
                         : (c >= 'A' && c <= 'F') ? (uint32_t)(c - 'A' + 10)
                                                  : 16;
        if (digit > 15) return fail(t, "a \\u escape in the text needs hexadecimal digits");
        point = point << 4 | digit;
    }
    if (!point || point > 0x10ffff || (point >= 0xd800 && point < 0xe000))
        return fail(t, "a \\u escape in the text is not a valid character");
    uint8_t out[4];
    size_t size = point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
    static const uint8_t first[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = size; i-- > 1; point >>= 6) out[i] = (uint8_t)(0x80 | (point & 0x3f));
    out[0] = (uint8_t)(first[size] | point);
    buffer_append(&t->text, out, size);
    return QRT_OK;
}

static qrt_status read_escape(struct toml *t) {
    static const char from[] = "btnfr\"\\", to[] = "\b\t\n\f\r\"\\";
    if (t->at == t->end) return fail(t, "the text has no closing quote");
    char c = *t->at++;
    const char *known = strchr(from, c);
    if (c == 'u' || c == 'U') return add_point(t, c == 'u' ? 4 : 8);
    if (!c || !known)
        return fail(t, "an escape in the text is unknown; known are \\\" \\\\ \\b \\t \\n \\f \\r \\u \\U");
    buffer_append(&t->text, &to[known - from], 1);
    return QRT_OK;
}

static size_t quotes_ahead(const struct toml *t, char quote) {
    size_t count = 0;
    while (t->at + count < t->end && t->at[count] == quote) count++;
    return count;
}

/* A backslash at the end of a line removes the blanks and line ends after it. */
static qrt_status read_long_escape(struct toml *t) {
    const char *escape = t->at;
    skip_blanks(t);
    if (t->at < t->end) {
        t->at = escape;
        return read_escape(t);
    }
    for (; t->at == t->end && t->next < t->last; skip_blanks(t))
        if (next_line(t)) return QRT_EPARSE;
    return QRT_OK;
}

/* A text in three quotes, which may have several lines. A line end right after the quotes does not count. */
static qrt_status read_long_string(struct toml *t, char quote) {
    const char *start = t->at += 3;
    unsigned line = t->line;
    qrt_status status = QRT_OK;
    while (!status && quotes_ahead(t, quote) != 3) {
        if (t->at == t->end) {
            if (t->next == t->last) return error_set(t->e, QRT_EPARSE, "line %u: the text has no closing quotes", line);
            if (t->at != start) buffer_append(&t->text, "\n", 1);
            status = next_line(t);
        } else if (quotes_ahead(t, quote) > 5) {
            status = fail(t, "the text ends with too many quotes");
        } else if (*t->at++ == '\\' && quote == '"') {
            status = read_long_escape(t);
        } else {
            buffer_append(&t->text, t->at - 1, 1);
        }
    }
    if (!status) t->at += 3;
    return status;
}

static qrt_status read_string(struct toml *t) {
    if (quotes_ahead(t, *t->at) >= 3) return read_long_string(t, *t->at);
    char quote = *t->at++;
    while (t->at < t->end && *t->at != quote) {
        char c = *t->at++;
        if (c == '\\' && quote == '"') {
            if (read_escape(t)) return QRT_EPARSE;
        } else {
            buffer_append(&t->text, &c, 1);
        }
    }
    if (t->at == t->end) return fail(t, "the text has no closing quote");
    t->at++;
    return QRT_OK;
}

/* Digits with single underscores between them; how many there were. */
static size_t read_digits(struct toml *t) {
    size_t count = 0;
    while (t->at < t->end &&
           (text_is_digit(*t->at) || (*t->at == '_' && count && t->at + 1 < t->end && text_is_digit(t->at[1])))) {
        if (*t->at != '_') buffer_append(&t->text, t->at, 1);
        count += *t->at++ != '_';
    }
    return count;
}

static qrt_status read_number(struct toml *t, uint8_t *type) {
    static const char sense[] = "the value is invalid: write a text in quotes, a decimal number, true or false";
    if (*t->at == '-') buffer_append(&t->text, "-", 1);
    if (*t->at == '-' || *t->at == '+') t->at++;
    bool zero = t->at < t->end && *t->at == '0';
    size_t whole = read_digits(t);
    *type = TOML_INTEGER;
    if (!whole || (zero && whole > 1)) return fail(t, sense);
    if (t->at < t->end && *t->at == '.') {
        *type = TOML_REAL;
        t->at++;
        buffer_append(&t->text, ".", 1);
        if (!read_digits(t)) return fail(t, sense);
    }
    if (t->at < t->end && (*t->at == 'e' || *t->at == 'E')) {
        *type = TOML_REAL;
        t->at++;
        buffer_append(&t->text, "e", 1);
        if (t->at < t->end && (*t->at == '-' || *t->at == '+')) buffer_append(&t->text, t->at++, 1);
        if (!read_digits(t)) return fail(t, sense);
    }
    if (t->at < t->end && (is_bare(*t->at) || *t->at == ':'))
        return fail(t, "dates, times and numbers that are not decimal are not supported: put the value in quotes");
    if (*type == TOML_INTEGER && whole > 18) return fail(t, "the number is too large");
    return QRT_OK;
}

static bool read_word(struct toml *t, const char *word) {
    size_t size = strlen(word);
    if ((size_t)(t->end - t->at) < size || memcmp(t->at, word, size)) return false;
    if (t->at + size < t->end && is_bare(t->at[size])) return false;
    t->at += size;
    buffer_append(&t->text, word, size);
    return true;
}

/* Skips blanks, comments and line ends inside an array. */
static qrt_status skip_in_array(struct toml *t) {
    for (skip_blanks(t); t->at == t->end || *t->at == '#'; skip_blanks(t)) {
        if (t->next == t->last) return fail(t, "the array has no closing ]");
        if (next_line(t)) return QRT_EPARSE;
    }
    return QRT_OK;
}

static qrt_status read_array(struct toml *t) {
    t->elements = 0;
    do {
        t->at++;
        if (skip_in_array(t)) return QRT_EPARSE;
        if (*t->at == ']') break;
        if (*t->at != '"' && *t->at != '\'') return fail(t, "an array may hold only strings in quotes");
        if (read_string(t) || skip_in_array(t)) return QRT_EPARSE;
        buffer_append(&t->text, "", 1);
        t->elements++;
    } while (*t->at == ',');
    return *t->at++ == ']' ? QRT_OK : fail(t, "expected a comma or the closing ] of the array");
}

static qrt_status read_value(struct toml *t, uint8_t *type) {
    skip_blanks(t);
    buffer_clear(&t->text);
    if (t->at == t->end || *t->at == '#') return fail(t, "the key has no value");
    *type = TOML_STRING;
    if (*t->at == '"' || *t->at == '\'') return read_string(t);
    *type = TOML_ARRAY;
    if (*t->at == '[') return t->arrays ? read_array(t) : fail(t, "arrays are not supported");
    if (*t->at == '{') return fail(t, "inline tables are not supported: give the table a [header] of its own");
    *type = TOML_BOOLEAN;
    if (read_word(t, "true") || read_word(t, "false")) return QRT_OK;
    return read_number(t, type);
}

/* ---- lines ---- */

static qrt_status read_table_head(struct toml *t) {
    t->at++;
    if (t->at < t->end && *t->at == '[') return fail(t, "arrays of tables are not supported");
    skip_blanks(t);
    if (read_name(t, t->table, true)) return QRT_EPARSE;
    skip_blanks(t);
    if (t->at == t->end || *t->at++ != ']') return fail(t, "the table's name has no closing ]");
    if (line_end(t)) return QRT_EPARSE;
    return note_name(t, NULL);
}

static qrt_status read_pair(struct toml *t, uint8_t *type) {
    if (read_name(t, t->key, false)) return QRT_EPARSE;
    skip_blanks(t);
    if (t->at < t->end && *t->at == '.')
        return fail(t, "dotted keys are not supported: for a.b, write b below the header [a]");
    if (t->at == t->end || *t->at != '=') return fail(t, "expected = and a value after the key");
    t->at++;
    if (read_value(t, type) || line_end(t)) return QRT_EPARSE;
    return note_name(t, t->key);
}

static qrt_status hand_out(struct toml *t, struct toml_item *item, toml_fn *each, void *context) {
    struct error own = {0};
    item->text = buffer_text(&t->text);
    item->count = t->elements;
    qrt_status status = each(context, item, &own);
    if (status) error_set(t->e, status, "line %u: %.480s", t->line, own.text);
    return status;
}

static qrt_status read_line(struct toml *t, struct toml_item *item, toml_fn *each, void *context) {
    qrt_status status = next_line(t);
    skip_blanks(t);
    if (status || t->at == t->end || *t->at == '#') return status;
    bool head = *t->at == '[';
    item->type = TOML_TABLE;
    status = head ? read_table_head(t) : read_pair(t, &item->type);
    if (status) return status;
    item->end = (size_t)(t->next - t->first);
    item->table = t->table;
    item->key = head ? "" : t->key;
    if (head) buffer_clear(&t->text);
    return hand_out(t, item, each, context);
}

static qrt_status read_all(struct bytes text, bool arrays, toml_fn *each, void *context, struct error *e) {
    struct toml t = {.arrays = arrays, .e = e};
    qrt_status status = QRT_OK;
    if (text.size > TOML_SIZE_MAX) return error_set(e, QRT_ETOOLARGE, "a configuration holds at most 1 MiB");
    t.first = t.next = (const char *)text.data;
    t.last = text.size ? t.first + text.size : t.first;
    while (t.next < t.last && !status)
        status =
            read_line(&t, &(struct toml_item){.line = t.line + 1, .at = (size_t)(t.next - t.first)}, each, context);
    buffer_free(&t.text);
    buffer_free(&t.names);
    return status;
}

qrt_status toml_read(struct bytes text, toml_fn *each, void *context, struct error *e) {
    return read_all(text, false, each, context, e);
}

qrt_status toml_read_with_arrays(struct bytes text, toml_fn *each, void *context, struct error *e) {
    return read_all(text, true, each, context, e);
}
