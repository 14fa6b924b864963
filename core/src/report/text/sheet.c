/* See sheet.h. */
#include "report/text/sheet.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/unicode.h"

static void put(struct sheet *s, const char *text) {
    buffer_append(s->out, text, strlen(text));
}

static char *printed(const char *format, va_list args) {
    va_list again;
    va_copy(again, args);
    int length = text_print(NULL, 0, format, args);
    char *text = mem_alloc((size_t)length + 1);
    text_print(text, (size_t)length + 1, format, again);
    va_end(again);
    return text;
}

/* --- Lines --- */

static void close_paragraph(struct sheet *s) {
    if (s->paragraph) put(s, "</p>");
    s->paragraph = false;
}

static void put_line(struct sheet *s, char *line) {
    if (!s->html) {
        if (s->out->size) put(s, "\n");
        unicode_show_lines(s->out, bytes_text(line));
        return;
    }
    put(s, s->paragraph ? "<br>" : "<p>");
    s->paragraph = true;
    unicode_show_xml(s->out, line);
}

void sheet_line(struct sheet *s, const char *format, ...) {
    va_list args;
    va_start(args, format);
    char *text = printed(format, args);
    va_end(args);
    for (char *line = text, *end; line && *line; line = end) {
        end = strchr(line, '\n');
        if (end) *end++ = 0;
        put_line(s, line);
    }
    free(text);
}

/* --- Tables --- */

void sheet_table(struct sheet *s, size_t columns) {
    buffer_clear(&s->cells);
    s->columns = columns;
}

void sheet_cell(struct sheet *s, const char *format, ...) {
    va_list args;
    va_start(args, format);
    char *text = printed(format, args);
    va_end(args);
    unicode_show(&s->cells, bytes_text(text), SIZE_MAX, 0);
    buffer_append(&s->cells, "", 1);
    free(text);
}

/* Whether a cell is empty or a number, with or without a unit. */
static bool is_figure(const char *cell) {
    if (!*cell) return true;
    char *end;
    if (!text_is_digit(cell[*cell == '-'])) return false;
    text_real(cell, &end);
    return !*end || (*end == ' ' && !strpbrk(end + 1, " ("));
}

static size_t width_of(const char *cell) {
    size_t width = 0;
    for (; *cell; cell++) width += ((uint8_t)*cell & 0xc0) != 0x80; /* characters, not bytes */
    return width;
}

struct column {
    size_t width;
    bool figures;
};

static void measure(const struct sheet *s, struct column *columns, bool header) {
    const char *cell = (const char *)s->cells.data, *end = cell + s->cells.size;
    for (size_t i = 0; i < s->columns; i++) columns[i] = (struct column){0, true};
    for (size_t i = 0; cell < end; i++, cell += strlen(cell) + 1) {
        struct column *c = &columns[i % s->columns];
        size_t width = width_of(cell);
        if (width > c->width) c->width = width;
        if (i >= s->columns || !header) c->figures = c->figures && is_figure(cell);
    }
}

static void put_spaces(struct sheet *s, size_t count) {
    memset(buffer_extend(s->out, count), ' ', count);
}

static void put_rows(struct sheet *s, const struct column *columns) {
    const char *cell = (const char *)s->cells.data, *end = cell + s->cells.size;
    for (size_t i = 0; cell < end; i++, cell += strlen(cell) + 1) {
        const struct column *c = &columns[i % s->columns];
        size_t room = c->width - width_of(cell);
        if (i % s->columns)
            put_spaces(s, 2);
        else if (s->out->size)
            put(s, "\n");
        if (c->figures) put_spaces(s, room);
        put(s, cell);
        if (!c->figures) put_spaces(s, room);
        if (i % s->columns + 1 == s->columns)
            while (s->out->size && s->out->data[s->out->size - 1] == ' ') s->out->size--;
    }
}

/* Colours that are legible on light and dark pages. */
static const char *colour_of(const char *cell) {
    static const char *const colours[][2] = {
        {"ok", "#2e8b57"}, {"violated", "#c0392b"}, {"unknown", "#b7791f"}, {"leader", "#2e8b57"}, {"down", "#c0392b"}};
    for (size_t i = 0; i < sizeof colours / sizeof *colours; i++)
        if (!strcmp(cell, colours[i][0])) return colours[i][1];
    return NULL;
}

static void put_html(struct sheet *s, bool header) {
    const char *cell = (const char *)s->cells.data, *end = cell + s->cells.size;
    close_paragraph(s);
    put(s, "<table>");
    for (size_t i = 0; cell < end; i++, cell += strlen(cell) + 1) {
        const char *tag = header && i < s->columns ? "th" : "td", *colour = colour_of(cell);
        if (i % s->columns == 0) put(s, "<tr>");
        buffer_printf(s->out, "<%s style='text-align:left", tag);
        if (colour) buffer_printf(s->out, ";color:%s;font-weight:bold", colour);
        put(s, "'>");
        unicode_show_xml(s->out, cell);
        buffer_printf(s->out, "</%s>%s", tag, i % s->columns + 1 == s->columns ? "</tr>" : "");
    }
    put(s, "</table>");
}

void sheet_table_end(struct sheet *s, bool header) {
    if (!s->columns || !s->cells.size) return;
    if (s->html) {
        put_html(s, header);
        return;
    }
    struct column *columns = mem_zero(s->columns, sizeof *columns);
    measure(s, columns, header);
    put_rows(s, columns);
    free(columns);
}

void sheet_end(struct sheet *s) {
    close_paragraph(s);
    buffer_free(&s->cells);
}
