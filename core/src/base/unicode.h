/* Users' text: its encoding, its character boundaries, and how to display it safely. */
#pragma once

#include <stdarg.h>

#include "base/bytes.h"
#include "base/memory.h"
#include "base/os/os.h"
#include "base/status.h"

/* The length in bytes of the character at p, or 0 if it is malformed. Overlong forms, surrogates and code points beyond
 * U+10FFFF are malformed (RFC 3629). left: at least 1. */
size_t unicode_length(const uint8_t *p, size_t left);
uint32_t unicode_at(const uint8_t *p, size_t length); /* the character of that length, which is not 0 */
bool unicode_is_utf8(struct bytes text);
void unicode_append(struct buffer *out, uint32_t character);
/* A string literal that JSON and EDN both read: quotes, and escapes of what must be escaped. Needs UTF-8. */
void unicode_quote(struct buffer *out, struct bytes text);
/* The same, and each ASCII character of `coded` is written by its number, such as \u003c. */
void unicode_quote_coding(struct buffer *out, struct bytes text, const char *coded);

/* Converts a text file in UTF-8 or UTF-16 to UTF-8 without a byte-order mark. A file in neither has the encoding
 * `legacy`; with OS_UTF_8 it stays as it is. The result is a slice of `file` or of `room`. Returns QRT_EPARSE, and an
 * empty text, if the file begins as UTF-16 but is not valid UTF-16. */
qrt_status unicode_decode(struct bytes file, enum os_encoding legacy, struct buffer *room, struct bytes *utf8,
                          struct error *e);

/* Appends text for display. Escapes what a terminal would interpret (control characters, changes of writing direction)
 * and invalid UTF-8. Shows at most `most` characters, and returns how many bytes of the text they cover. quote: 0, or
 * the quotation mark around the text; that mark and backslashes are then escaped too. */
size_t unicode_show(struct buffer *out, struct bytes text, size_t most, char quote);
/* The same for whole lines. Newlines and tabs are kept. */
void unicode_show_lines(struct buffer *out, struct bytes text);
/* The same in place: what does not fit is cut, between two characters. */
void unicode_clean(char *text, size_t size);
/* The same as content or attribute of XML, and so of SVG and HTML. */
void unicode_show_xml(struct buffer *out, const char *text);
/* Removes an incomplete last character from a text that was truncated to fit its buffer. */
void unicode_trim(char *text);

/* Where to cut a text so that at most `most` bytes stay: at the end of a line, or else of a word. It gives up at most half
 * of them for that, so a very long word is cut between two characters. The next two functions cut there, and add "...". */
size_t unicode_cut(struct bytes text, size_t most);
/* text_format for a text that may not fit. */
size_t text_fit(char *out, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));
size_t text_fit_list(char *out, size_t size, const char *format, va_list args) __attribute__((format(printf, 3, 0)));
/* unicode_show for a text that may have more than `most` characters. */
void unicode_brief(struct buffer *out, struct bytes text, size_t most, char quote);
