/* Configuration in TOML (https://toml.io/en/v1.1.0): tables in all their forms, and in them keys with a text, a
 * number, a truth value or a date. What this reads, any TOML reader reads to the same values. It refuses arrays unless
 * the caller wants them, empty names, and a quoted dot in the name of a table.
 *
 * Hand-written, because Debian 12 has TOML readers for C++ and for Python, but not for C; see
 * docs/internals/design.md. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"
#include "base/status.h"

#define TOML_NAME_MAX 128 /* of a table's whole name, or a key */
#define TOML_SIZE_MAX (1u << 20)
#define TOML_NAMES_MAX 4096 /* tables and keys */

enum toml_type { TOML_TABLE = 1, TOML_STRING, TOML_INTEGER, TOML_REAL, TOML_BOOLEAN, TOML_ARRAY, TOML_DATE };

struct toml_item {     /* lives for the call */
    uint8_t type;      /* TOML_TABLE: a header, a dotted key or an inline table defines the table; there is no key */
    const char *table; /* "" before the first; "node.1" */
    const char *key, *text;
    unsigned line;
    size_t count; /* TOML_ARRAY: `text` has so many strings, each with its NUL */
};

typedef qrt_status toml_fn(void *context, const struct toml_item *item, struct error *e);

/* Calls `each` for every table and key, in order. Stops at the first error, its own (QRT_EPARSE: "line 3: ...") or one
 * from `each`, which gets the same line prefix. A duplicate table or key is an error. */
qrt_status toml_read(struct bytes text, toml_fn *each, void *context, struct error *e);
/* The same, but a value may be an array of strings. */
qrt_status toml_read_with_arrays(struct bytes text, toml_fn *each, void *context, struct error *e);

/* Gives a key a value, which is written in TOML, and changes nothing else in the text. A new key becomes the first of
 * its table, in the form that the table has. A new table gets a header at the end, unless its parent is inline. The
 * names need no quotes, and the text has no arrays. */
qrt_status toml_set(struct buffer *text, const char *table, const char *key, const char *value, struct error *e);
